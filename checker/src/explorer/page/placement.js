// The geometry of the cluster's picture, in pixels.

/** @typedef {{ x: number, y: number, width: number, height: number }} Box `x` and `y` are its centre. */

export const CHIP_HEIGHT = 24;
const HEIGHT_MIN = 180;
const HEIGHT_MAX = 420;
/** The distances of a message from its link, in order of preference. */
const LANES = [15, 41, -15];

/**
 * Places the processes on an ellipse, clockwise from the top.
 * @param {number} total
 * @param {number} width
 * @param {number} height
 * @returns {Box[]}
 */
export function placeProcesses(total, width, height) {
  const abreast = total > 8 ? 6.5 : total > 4 ? 4.4 : 3.4;
  const size = { width: Math.min(150, Math.max(total > 6 ? 84 : 96, width / abreast)), height: 48 };
  const start = total === 2 ? Math.PI : total === 4 ? -0.75 * Math.PI : -Math.PI / 2;
  const angles = Array.from({ length: total }, (_, place) => start + (2 * Math.PI * place) / total);
  /**
   * Stretches coordinates so that they fill the picture.
   * @param {number[]} values
   * @param {number} room
   * @param {number} extent
   */
  const stretch = (values, room, extent) => {
    const [low, range] = [Math.min(...values), Math.max(...values) - Math.min(...values)];
    const margin = extent / 2 + 8;
    return values.map((value) => (range < 0.01 ? room / 2 : margin + ((value - low) / range) * (room - 2 * margin)));
  };
  const [xs, ys] = [stretch(angles.map(Math.cos), width, size.width), stretch(angles.map(Math.sin), height, size.height + 12)];
  return xs.map((x, place) => ({ x, y: ys[place], ...size }));
}

/**
 * @param {Box} one
 * @param {Box} other
 */
const overlap = (one, other) =>
  Math.abs(one.x - other.x) < (one.width + other.width) / 2 + 2 && Math.abs(one.y - other.y) < (one.height + other.height) / 2 + 2;

/**
 * The least height of a picture in which no processes overlap, within the limits.
 * @param {number} total
 * @param {number} width
 */
export function leastHeight(total, width) {
  for (let height = HEIGHT_MIN; height < HEIGHT_MAX; height += 10) {
    const boxes = placeProcesses(total, width, height);
    if (!boxes.some((box, place) => boxes.slice(0, place).some((other) => overlap(box, other)))) return height;
  }
  return HEIGHT_MAX;
}

/**
 * The possible centres of a message: beside its link, from the receiver back to the sender.
 * @param {Box} from
 * @param {Box} to
 */
function* candidates(from, to) {
  const length = Math.hypot(to.x - from.x, to.y - from.y);
  if (!length) {
    for (const y of [-40, 40]) for (let x = -80; x <= 80; x += 8) yield { x: to.x + x, y: to.y + y };
    return;
  }
  const [dx, dy] = [(to.x - from.x) / length, (to.y - from.y) / length];
  for (const lane of LANES) {
    for (let along = length * 0.72; along > length * 0.15; along -= 6) {
      yield { x: from.x + dx * along - dy * lane, y: from.y + dy * along + dx * lane };
    }
  }
}

/**
 * Gives each message a box that overlaps nothing, or null if there is no room for it.
 * @param {{ from: number, to: number, width: number }[]} messages
 * @param {Box[]} processes
 * @param {number} width
 * @param {number} height
 */
export function placeMessages(messages, processes, width, height) {
  const taken = [...processes];
  return messages.map((message) => {
    for (const centre of candidates(processes[message.from], processes[message.to])) {
      const box = { ...centre, width: message.width, height: CHIP_HEIGHT };
      const isInside = Math.abs(box.x - width / 2) <= (width - box.width) / 2 && Math.abs(box.y - height / 2) <= (height - box.height) / 2;
      if (isInside && !taken.some((other) => overlap(box, other))) {
        taken.push(box);
        return box;
      }
    }
    return null;
  });
}
