// The geometry of the cluster's picture, in pixels.

/** @typedef {{ x: number, y: number }} Place */
/** @typedef {Place & { width: number, height: number, side?: number }} Box `x` and `y` are its centre, and `side` is its column. */
/** @typedef {{ start: Place, bend: Place, end: Place }} Curve A quadratic Bézier curve. */

export const CHIP_HEIGHT = 24;
const HEIGHT_MIN = 180;
const HEIGHT_MAX = 420;
/** The space above the columns, for a note. */
const MARGIN = 14;
/** The least height of a process in a column, with the space around it. */
const ROW = 56;
/** The distances of a message from its link, in order of preference. */
const LANES = [15, 41, -15];

/**
 * The processes of the left and the right column, or null if they all stand on an ellipse. The largest
 * role has the right column. In the left one, a client follows the first process, which it addresses.
 * @param {Panel[]} panels
 */
function columnsOf(panels) {
  const members = [...panels.keys()].filter((place) => !panels[place].around);
  const roles = [...Map.groupBy(members, (place) => panels[place].name.replace(/\s*\d+$/, "")).values()];
  if (panels.length < 5 || roles.length < 2) return null;
  const right = roles.reduce((largest, role) => (role.length >= largest.length ? role : largest));
  const left = members.filter((place) => !right.includes(place));
  left.splice(1, 0, ...[...panels.keys()].filter((place) => panels[place].around));
  return [left, right];
}

/**
 * @param {Panel[]} panels
 * @param {number} width
 * @param {number} height
 * @returns {Box[]}
 */
export function placeProcesses(panels, width, height) {
  const columns = columnsOf(panels);
  if (!columns) return onEllipse(panels.length, width, height);
  const size = { width: Math.min(130, width / 3.6), height: 42 };
  return panels.map((_, place) => {
    const side = columns[0].includes(place) ? 0 : 1;
    const x = side ? width - size.width / 2 - 8 : size.width / 2 + 8;
    return { x, y: MARGIN + ((columns[side].indexOf(place) + 0.5) * (height - MARGIN)) / columns[side].length, ...size, side };
  });
}

/**
 * Places the processes clockwise from the top.
 * @param {number} total
 * @param {number} width
 * @param {number} height
 * @returns {Box[]}
 */
function onEllipse(total, width, height) {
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
 * @param {Panel[]} panels
 * @param {number} width
 */
export function leastHeight(panels, width) {
  const columns = columnsOf(panels);
  if (columns) return MARGIN + ROW * Math.max(...columns.map((column) => column.length));
  for (let height = HEIGHT_MIN; height < HEIGHT_MAX; height += 10) {
    const boxes = placeProcesses(panels, width, height);
    if (!boxes.some((box, place) => boxes.slice(0, place).some((other) => overlap(box, other)))) return height;
  }
  return HEIGHT_MAX;
}

/**
 * The way of a link. Between columns it joins the inner edges, and within a column it bends inwards,
 * so that it passes behind no other process.
 * @param {Box} from
 * @param {Box} to
 * @returns {Curve}
 */
export function curveOf(from, to) {
  /** @param {Box} box */
  const inwards = ({ side }) => (side == null ? 0 : 1 - 2 * side);
  const [start, end] = [from, to].map((box) => ({ x: box.x + (inwards(box) * box.width) / 2, y: box.y }));
  const bulge = from.side === to.side ? inwards(from) * (80 + Math.abs(end.y - start.y) / 3) : 0;
  return { start, bend: { x: (start.x + end.x) / 2 + bulge, y: (start.y + end.y) / 2 }, end };
}

/**
 * The point at a share of a curve's way, and the direction there in radians.
 * @param {Curve} curve
 * @param {number} share
 */
export function along({ start, bend, end }, share) {
  /** @type {(one: Place, other: Place) => Place} */
  const between = (one, other) => ({ x: one.x + share * (other.x - one.x), y: one.y + share * (other.y - one.y) });
  const [first, second] = [between(start, bend), between(bend, end)];
  return { ...between(first, second), angle: Math.atan2(second.y - first.y, second.x - first.x) };
}

/**
 * The possible centres of a message: on or beside its link, from the receiver back to the sender.
 * @param {Box} from
 * @param {Box} to
 */
function* candidates(from, to) {
  if (from === to) {
    for (const y of [-40, 40]) for (let x = -80; x <= 80; x += 8) yield { x: to.x + x, y: to.y + y };
    return;
  }
  // Links between columns are too close together for a message to stand beside its own.
  for (const lane of from.side == null ? LANES : [0, 10, -10]) {
    for (let share = 0.76; share > 0.15; share -= 0.02) {
      const { x, y, angle } = along(curveOf(from, to), share);
      yield { x: x - Math.sin(angle) * lane, y: y + Math.cos(angle) * lane };
    }
  }
}

/**
 * All points of a grid over the picture, beginning near this one.
 * @param {Place} near
 * @param {number} width
 * @param {number} height
 */
function gridAround(near, width, height) {
  const points = [];
  for (let x = 0; x < width; x += 9) for (let y = 0; y < height; y += 9) points.push({ x, y });
  /** @param {Place} point */
  const distance = ({ x, y }) => Math.hypot(x - near.x, y - near.y);
  return points.toSorted((one, other) => distance(one) - distance(other));
}

/**
 * Gives each message a box that overlaps nothing, or null if there is no room for it.
 * @param {{ from: number, to: number, width: number }[]} messages
 * @param {Box[]} processes
 * @param {number} width
 * @param {number} height
 * @param {boolean} mayStray Whether a message may stand away from its link, if there is no room beside it.
 */
export function placeMessages(messages, processes, width, height, mayStray) {
  const taken = [...processes];
  return messages.map((message) => {
    const [from, to] = [processes[message.from], processes[message.to]];
    /** @param {Place} centre */
    const boxAt = (centre) => ({ ...centre, width: message.width, height: CHIP_HEIGHT });
    /** @param {Box} box */
    const isFree = (box) => Math.abs(box.x - width / 2) <= (width - box.width) / 2
      && Math.abs(box.y - height / 2) <= (height - box.height) / 2
      && !taken.some((other) => overlap(box, other));
    let box = [...candidates(from, to)].map(boxAt).find(isFree);
    if (!box && mayStray) box = gridAround(along(curveOf(from, to), 0.6), width, height).map(boxAt).find(isFree);
    if (box) taken.push(box);
    return box ?? null;
  });
}
