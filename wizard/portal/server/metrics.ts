import { setTimeout as delay } from 'node:timers/promises';
import { ClusterError } from '#cluster';
import { readWaitingRequests } from '../../access/records/decisions.ts';
import type { PortalContext } from '../context.ts';
import { RecentResult } from './recent-result.ts';

/** How long a scrape waits for the store. If the scrape timed out too, Prometheus would report the portal as down. */
const storeWaitMs = 3_000;

const gauge = (name: string, value: number): string => `# TYPE ${name} gauge\n${name} ${value}\n`;

/** The portal's metrics, in Prometheus' text format. */
export class PortalMetrics {
  readonly #context: PortalContext;
  readonly #stored = new RecentResult<string>();

  constructor(context: PortalContext) {
    this.#context = context;
  }

  async render(): Promise<string> {
    const text = this.#stored.get(this.#context.now(), () => this.#readFromStore());
    const stored = await Promise.race([text, delay(storeWaitMs, '', { ref: false })]);
    return gauge('process_start_time_seconds', Math.floor(performance.timeOrigin / 1000)) + stored;
  }

  /** Returns the metrics that come from the store, or an empty string while it does not respond. */
  async #readFromStore(): Promise<string> {
    const context = this.#context;
    try {
      const { records } = await context.connection();
      const waiting = await readWaitingRequests(records, context.history.events, context.now());
      const watching = await context.access.usersWithWatches();
      return (
        gauge('quorate_portal_waiting_requests', waiting.length) +
        gauge('quorate_portal_late_access_users', watching.length)
      );
    } catch (error) {
      if (error instanceof ClusterError) return '';
      throw error;
    }
  }
}
