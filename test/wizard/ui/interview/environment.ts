import type { ServerFacts } from '../../../../wizard/members/runtime/ssh/survey.ts';
import { parseServerList } from '../../../../wizard/plan/server-list.ts';
import type { InterviewEnvironment, SetupChecks } from '../../../../wizard/ui/cli/prompts/machine-facts.ts';

/** What servers report whose addresses are 10.0.0.1, 10.0.0.2 and so on. Those typed as 203.0.113.N are behind NAT. */
export const factsOf = (text: string): readonly ServerFacts[] =>
  parseServerList(text).servers.map(({ destination, host }, at) => ({
    destination,
    isThisMachine: host === 'localhost',
    description: '',
    sshHost: host,
    resolved: host.startsWith('203.') ? [host] : [],
    own: [`10.0.0.${at + 1}`],
    address: `10.0.0.${at + 1}`,
  }));

/** The inputs of the questions, on a machine where every check passes. test/servers/ runs the real checks. */
export const environmentWith = (checks: Partial<SetupChecks> = {}): InterviewEnvironment => ({
  probe: async () => undefined,
  observed: { hasSystemd: false },
  checks: {
    survey: async (text) => factsOf(text),
    preflight: async () => undefined,
    ownCa: () => Promise.reject(new Error('no CA files in this test')),
    installerRelease: async () => undefined,
    architectureOf: () => undefined,
    findNodeObstacle: async () => undefined,
    forgetFailures: () => {},
    ...checks,
  },
});
