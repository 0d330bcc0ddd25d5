// The JSON that the server sends. "HTTP API" in docs/checking/exploring.md lists the routes.

type Tree = string | { name: string; parts: { label?: string; value: Tree }[] };
type LogEntry = { term: number; words: string; durable: boolean };
type Log = { snapshot: number; entries: LogEntry[]; marks: { index: number; name: string }[] };
type Value = { words?: string; lines?: string[]; tree?: Tree; log?: Log };
type Fact = { name: string; value: Value; meaning?: string };
type Panel = { name: string; belief?: string; around?: boolean; down?: boolean; facts: Fact[] };

type Link = [from: number, to: number];
type InFlight = { from: number; to: number; words: string };
type Scene = {
  messages: InFlight[];
  blocked: Link[];
  breaking?: Link[];
  outside?: string[];
  timers: [process: number, action: string][];
};
type Intervention =
  | ({ type: "deliver" | "drop" } & InFlight)
  | { type: "crash" | "recover" | "heal" | "stabilise" }
  | { type: "partition"; blocked: Link[] };
type Picture = { scene: Scene | null; interventions: (Intervention | null)[] };

type Action = {
  words: string;
  kind: "request" | "delivery" | "timer" | "flush" | "fault" | "other";
  process?: number;
  intervention?: Intervention | null;
};
type Next = Action & {
  number?: number;
  panic?: string;
  fair: boolean;
  is_idle?: boolean;
  is_bounded?: boolean;
  /** The page adds this, because it depends on the whole run. */
  isRepetition?: boolean;
  /** The page adds this: whether the action delivers a message to a process that is down. */
  isReceiverDown?: boolean;
};
type Change = { flag: string; from: string | number | boolean | null; to: string };
type Bound = { changes: Change[]; query: string; run: string; actions: Action[] };

type Standing = "holds" | "violated" | "example" | "elsewhere" | "pending" | "met" | "idle" | "exempt";
type State = {
  action?: Action;
  events?: string[];
  panels: Panel[];
  claims: { standing: Standing; words: string }[];
  next: Next[];
  /** The page adds this from `/api/scenes`. */
  scene?: Scene | null;
};
type Run = {
  states: State[];
  cycle?: number;
  fairness?: { title: string; strength: string; kept: boolean; words: string }[];
  initial_states: number;
  violations?: Violation[];
};
type Violation = { claim: number; step: number; lines: string[] };
/** What the table of the logs and the cards show. */
type StateView = { state: State; previous: State | null };
type Plain = { state: string; outcome: string | null; svg: string | null };
type Played = { actions: number[]; halt: "violation" | "idle" | null };

type Property = { name: string; title: string; kind: string; expected: boolean };
type Mutant = { mutant: string; summary: string; breaks: string; breaks_title: string };
type Subject = {
  about: { model: string; instance: string; summary: string; bounds: string; mutant?: Mutant };
  claims: Property[];
  /** For each property, the reason why its violation is expected. */
  why_expected?: (string | null)[];
  notes?: { notation: string[]; assumptions: string[]; assertions: string[] };
  has_guide?: boolean;
};
type Parameter = { flag: string; group: string | null; help: string; value: Change["from"]; choices: string[] };
type ModelParameters = {
  query: string;
  all: Parameter[];
};

type Verdict = { holds: boolean; vacuous: boolean; states: number; run?: string };
type Search = {
  running: boolean;
  claim: number | null;
  states: number;
  depth: number;
  seconds: number;
  exhausted: boolean;
  stopped: string | null;
  verdicts: (Verdict | null)[];
  reasons: string[][];
  unchecked: string[];
  assumptions: string[];
};
/** The response of `/.status`. Its lists have the same order. */
type StatusResponse = {
  is_running: boolean;
  opens: string | null;
  search: Search;
  claims: number[];
  verdicts: string[];
  model: string;
  done: boolean;
  recent_path: string;
  unique_state_count: number;
  max_depth: number;
  properties: [expectation: string, name: string, run: string | null][];
};

type Stop = { subject: string; run: string; at: number; text: string };
type Tour = { title: string; stops: Stop[] };
type ListedModel = {
  model: string;
  instances: { instance: string; summary: string }[];
  sections: { headline: string[]; other: string[] };
  mutants: Mutant[];
};
type Card = {
  model: string;
  heading: string;
  summary: string;
  query: string;
  tours: { tour: string; title: string; stops: number }[];
};
type Front = { shows_cards: boolean; query: string | null; cards: Card[] };

type Point = [x: number, y: number];
type GraphNode = {
  run: string;
  words: string[];
  processes: Panel[];
  messages: number | null;
  violates: number[];
  is_cut_off: boolean;
  centre: Point;
  size: Point;
};
type GraphEdge = { from: number; to: number; actions: string[]; points: Point[]; centre: Point; size: Point };
type StateGraph = { is_complete: boolean; nodes: GraphNode[]; edges: GraphEdge[] };
