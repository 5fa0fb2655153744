import test from 'ava';
import { CommitNotices } from '../../../cluster/driver/commit-notices.ts';
import { index, term } from '../../../cluster/numbers.ts';
import type { Message } from '../../../cluster/raft/types.ts';
import { SimulatedClock } from '../../simulation/clock.ts';
import { Schedule } from '../../simulation/schedule.ts';
import { peer, self } from './rig.ts';

const header = { from: self, to: peer, term: term(1) };

function messageOf(kind: string, last: number): Message {
  if (kind === 'commit') return { kind, lastIndex: index(last), lastTerm: term(1), ...header };
  if (kind === 'read') return { kind: 'read-index-reply', context: 1, index: index(last), ...header };
  const before = index(last - 1);
  const entry = { index: index(last), term: term(1), kind: 'command', data: Uint8Array.of(1) } as const;
  return { kind: 'append', prevIndex: before, prevTerm: term(1), entries: [entry], commit: before, ...header };
}

/** Each case follows a first write. A pause is 3 ms of simulated time. */
const cases: Readonly<Record<string, readonly [steps: string, sent: string]>> = {
  'is sent at once after a pause': ['pause append commit', 'append commit'],
  'is replaced by the next append': ['append commit append pause', 'append append'],
  'is sent late if no append follows': ['append commit pause', 'append commit'],
  'does not delay a read': ['append commit read', 'append commit read-index-reply'],
  "does not delay the follower's own write": ['append forwarded commit append commit', 'append commit append'],
};

for (const [title, [steps, expected]] of Object.entries(cases))
  test(`a commit message ${title}`, async (t) => {
    const schedule = new Schedule();
    const sent: Message[] = [];
    const notices = new CommitNotices(new SimulatedClock(schedule, 0), (messages) => sent.push(...messages));
    let last = 0;
    for (const step of `append commit ${steps}`.split(' ')) {
      if (step === 'append') last += 1;
      if (step === 'pause') await schedule.run(schedule.now + 3);
      else if (step === 'forwarded') notices.noteForwarded(peer, index(last));
      else notices.send([messageOf(step, last)]);
    }
    t.is(sent.map(({ kind }) => kind).join(' '), `append commit ${expected}`);
  });
