import test from 'ava';
import { releaseChange } from '../../../../wizard/operations/apply/members/host-differences.ts';
import type { LiveMembers } from '../../../../wizard/operations/member-state/live.ts';

const live: LiveMembers = { serving: [], list: undefined };
const release = { id: 'quorate-0.9.0-0123abcd', version: '0.9.0' };

test('a new release is one change, which has the order of the restarts', (t) => {
  const upgraded = ['m1', 'm2', 'm3'];
  t.like(releaseChange(release, live, { upgraded, members: ['m2', 'm3', 'm1'] }), {
    subject: 'release',
    effect: 'switches to 0.9.0 (0123abcd); restarts m2, m3, m1, one at a time',
  });
  t.regex(
    releaseChange(release, live, { upgraded, members: ['m3', 'm1'] }).effect,
    /installs it on m2; restarts m3, m1/,
  );
});

test('a change that has to wait names the member that is down', (t) => {
  const members = ['m1', 'm2'];
  t.regex(
    releaseChange(release, live, { upgraded: members, members, upgradeWaitsFor: ['m3'] }).effect,
    /; waits until m3 is back; the next apply then restarts m1, m2, one at a time$/,
  );
});
