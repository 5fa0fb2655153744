import { setTimeout as delay } from 'node:timers/promises';
import { requires } from '../support/required-tools.ts';
import { askKeys } from './keys.ts';
import { isAsked } from './not-asked.ts';
import { checkSequences } from './property.ts';
import { age, Sequence } from './sequence.ts';
import { startBoth } from './servers.ts';
import { text } from './text.ts';
import { type WatchCommand, watchCommand } from './watch-commands.ts';
import { Watches } from './watches.ts';

/** Compactions would race with watches that are still catching up. */
const withoutCompactions = (command: WatchCommand): boolean => command.kind !== 'compact';

const seenBy = ({ seen }: Watches): string => text([...seen].toSorted(([a], [b]) => a - b));

/** Watches catch up with the past at their server's leisure, a real etcd's every 100 ms. */
const catchUpMs = 130;

async function agreed(theirs: Watches, ours: Watches): Promise<boolean> {
  for (let tries = 0; tries < 200; tries++) {
    if (seenBy(theirs) === seenBy(ours)) return true;
    await delay(25);
  }
  return false;
}

async function runOnBoth(
  commands: readonly WatchCommand[],
  sequence: Sequence,
  watches: readonly [theirs: Watches, ours: Watches],
): Promise<void> {
  let mayCatchUp = false;
  for (const command of commands) {
    if (command.kind === 'watchCreate') {
      mayCatchUp ||= command.startRevision !== undefined;
      await Promise.all(sequence.sides.map(({ latest }, place) => watches[place]?.create(command, latest)));
    } else if (command.kind === 'watchCancel') {
      if (mayCatchUp) await delay(catchUpMs);
      mayCatchUp = false;
      await agreed(...watches);
      await Promise.all(watches.map((each) => each.cancel(command)));
    } else if (isAsked(command)) await sequence.step(command, askKeys);
  }
}

// conformance: Watch.Watch{create_request.key create_request.range_end create_request.start_revision create_request.prev_kv create_request.filters create_request.watch_id create_request.fragment cancel_request}
requires('etcd').test('watches at random see the same on ours and on etcd', async (t) => {
  const both = await startBoth(t);
  await age(both);
  await checkSequences(t, watchCommand, async (commands) => {
    const sequence = new Sequence(both);
    await sequence.begin();
    const watches = sequence.sides.map(({ server, base }) => new Watches(server, base)) as [Watches, Watches];
    const [theirs, ours] = watches;
    try {
      await runOnBoth(commands.filter(withoutCompactions), sequence, watches);
      await Promise.all(watches.map((each) => each.settle()));
      if (!(await agreed(theirs, ours))) throw new Error(`theirs ${seenBy(theirs)}\nours   ${seenBy(ours)}`);
    } finally {
      for (const each of watches) each.close();
    }
  });
});
