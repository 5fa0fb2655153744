import assert from 'node:assert/strict';
import type { Channel } from '../../cluster/client/channel.ts';
import { kvMethods } from '../../cluster/wire/services.ts';
import { callOptions, type Run } from './run.ts';

const keyCount = 1000;
const valueBytes = 256;
const allKeys = { key: Buffer.from('/data/'), rangeEnd: Buffer.from('/data0') };

/** Writes increasing numbers to a ring of keys. A round takes long enough for many lists to check each write. */
export class Writes {
  readonly #run: Run;
  readonly #acknowledged = new Map<string, number>();
  #next = 0;

  constructor(run: Run) {
    this.#run = run;
  }

  async put(): Promise<void> {
    const sequence = this.#next++;
    const key = `/data/${sequence % keyCount}`;
    const value = String(sequence).padEnd(valueBytes);
    await this.#run.call(kvMethods.put, { key: Buffer.from(key), value: Buffer.from(value) });
    this.#acknowledged.set(key, sequence);
  }

  /** Checks that a member has every write that was acknowledged before the list began, or a later one. */
  async list(channel: Channel): Promise<void> {
    const expected = [...this.#acknowledged];
    const { kvs } = await channel.call(kvMethods.range, allKeys, callOptions);
    const stored = new Map(kvs.map(({ key, value }) => [String(key), Number(String(value))]));
    for (const [key, sequence] of expected) {
      const found = stored.get(key);
      if (found !== undefined && found >= sequence) continue;
      assert.fail(`write ${sequence} to ${key} is lost: ${channel.endpoint.text} has ${found ?? 'no such key'}`);
    }
  }
}
