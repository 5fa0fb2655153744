import type { Type } from 'protobufjs';
import { turnBudget } from '../../turn-budget.ts';
import { jsonPieces } from '../../wire/json-pieces.ts';
import type { HttpResponseWriter } from './page.ts';

/** How much of a response is converted to JSON in one turn of the event loop. */
export const jsonSliceBytes = 64 * 1024;

/**
 * Writes large responses as JSON, as fast as their clients read. All responses together count as one job in the turn
 * budget.
 */
export class JsonWriter {
  #lastTurn: Promise<void> = Promise.resolve();

  /**
   * Writes the body and ends the response, which must still be open. Returns early if the client disconnects.
   * @param onSent - called with the number of encoded bytes whose JSON the connection has accepted
   */
  async write(
    response: HttpResponseWriter,
    type: Type,
    parts: Iterable<Uint8Array>,
    onSent: (bytes: number) => void,
  ): Promise<void> {
    let isClosed = false;
    let resume = (): void => {};
    response.on('drain', () => resume());
    response.once('close', () => {
      isClosed = true;
      resume();
    });
    let slice = '';
    let bytes = 0;
    for (const [text, encodedBytes] of jsonPieces(type, parts, jsonSliceBytes)) {
      slice += text;
      bytes += encodedBytes;
      if (slice.length < jsonSliceBytes) continue;
      if (!response.write(slice))
        await new Promise<void>((resolve) => {
          resume = resolve;
        });
      onSent(bytes);
      [slice, bytes] = ['', 0];
      await this.#nextTurn();
      if (isClosed) return;
    }
    response.end(slice);
  }

  #nextTurn(): Promise<void> {
    this.#lastTurn = this.#lastTurn.then(() => turnBudget.nextStep());
    return this.#lastTurn;
  }
}
