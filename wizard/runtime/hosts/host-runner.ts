import type { Readable } from 'node:stream';
import type { Engine, Member, Plan } from '../../plan/plan.js';
import { hostDataFolder, unitName } from '../member-settings.js';
import { hostScript } from './host-script.js';
import type { Host } from './ssh.js';

/** What host-script.ts can do on a host. */
type Action =
  | 'look'
  | 'identify'
  | 'record'
  | 'process'
  | 'log'
  | 'program'
  | 'try_program'
  | 'link'
  | 'roll_back'
  | 'confirm'
  | 'place'
  | 'stop'
  | 'retire'
  | 'archive'
  | 'receive_data'
  | 'use_data'
  | 'found'
  | 'start'
  | 'restart'
  | 'take_over'
  | 'remove'
  | 'remove_data';

/** Copies may take long on a slow line. */
const copyMs = 30 * 60_000;

/** The first arguments of the host script. */
export const hostWords = (engine: Engine, { name, clientPort }: Member): readonly string[] => [
  ...[unitName(engine), hostDataFolder(engine)],
  ...[name, String(clientPort)],
];

/** Runs the functions of the host script on one host. */
export class HostRunner {
  readonly host: Host;
  readonly #script: string;
  readonly #words: readonly string[];
  readonly #signal: AbortSignal;

  constructor(host: Host, { cluster }: Plan, member: Member, signal: AbortSignal) {
    this.host = host;
    this.#script = hostScript(cluster.run);
    this.#words = hostWords(cluster.engine, member);
    this.#signal = signal;
  }

  /** @throws WizardError `host-failed` */
  run(action: Action, args: readonly string[] = [], input?: Readable | readonly Uint8Array[]): Promise<string> {
    const isCopy = input !== undefined && action !== 'record';
    const limits = { signal: this.#signal, input: input ?? [], ...(isCopy ? { timeoutMs: copyMs } : {}) };
    return this.host.run(this.#script, [...this.#words, action, ...args], limits);
  }
}
