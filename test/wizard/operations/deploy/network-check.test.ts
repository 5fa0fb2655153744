// The hosts' answers are scripted, because a real member can't be made to exit between two probes.

import test from 'ava';
import { parseHostFacts } from '../../../../wizard/members/runtime/hosts/facts.ts';
import { checkNetwork } from '../../../../wizard/members/runtime/hosts/preflight.ts';
import type { Member } from '../../../../wizard/plan/plan.ts';

const memberAt = (name: string, host: string): Member => ({
  name,
  host,
  clientPort: 2379,
  peerPort: 2380,
  addresses: [],
});

const running = 'state active\nruns-at CLIENT https://10.0.0.2:2379\nruns-at PEER https://10.0.0.2:2380\n';
const listening = (invocation: string): string => `${running}port 0200000A:094C\ninvocation ${invocation}\n`;
const stopped = 'state inactive\n';

/**
 * @param before - what the host reports before the connections are tried
 * @param probed - what its own connection has met
 */
const hostOf = (member: Member, before: string, after: string, probed: string) => ({
  facts: parseHostFacts(before),
  host: { member, run: async () => probed, inspect: async () => parseHostFacts(after) },
});

for (const [title, result, before, after, isBlocked] of [
  ['is dropped', 'blocked', stopped, stopped, true],
  ['is refused while the member listens', 'refused', listening('a'), listening('a'), true],
  ['is refused before the member starts', 'refused', stopped, listening('a'), false],
  ['is refused after the member has stopped', 'refused', listening('a'), stopped, false],
  [
    'is refused while systemd waits to restart the member',
    'refused',
    listening('a'),
    `${running}invocation a\n`,
    false,
  ],
  ['is refused between two starts of the member', 'refused', listening('a'), listening('b'), false],
] as const)
  test(`a connection that ${title} ${isBlocked ? 'shows' : 'does not show'} a firewall`, async (t) => {
    const findings = await checkNetwork(
      [
        hostOf(memberAt('m1', '10.0.0.1'), stopped, stopped, `peer 10.0.0.2 2380 ${result} 10.0.0.1`),
        hostOf(memberAt('m2', '10.0.0.2'), before, after, 'peer 10.0.0.1 2380 refused 10.0.0.2'),
      ],
      ['m1'],
    );
    t.deepEqual(
      findings.map(({ member, what }) => [member, what.includes('a firewall blocks it')]),
      isBlocked ? [['m1', true]] : [],
    );
  });
