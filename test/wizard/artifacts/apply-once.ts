import { applyArtifacts } from '../../../wizard/artifacts/apply.ts';
import { silentReporter, withSay } from '../../../wizard/dir/session.ts';
import { samplePlan } from '../../support/plans.ts';
import { testWorkspace } from '../../support/workspace.ts';

// One run of apply as a process of its own, which kills itself at its n-th step: apply-once.ts DIR [STEPS].

const [, , dir = '', steps] = process.argv;
let seen = 0;
const report = withSay(silentReporter, (text) => process.stderr.write(`${text}\n`));

await applyArtifacts(testWorkspace(dir, samplePlan('included', 'local', 3), { report }), {
  progress: (_done, _all, { artifact }) => {
    process.stdout.write(`${artifact.path}\n`);
    seen += 1;
    if (seen === Number(steps)) process.kill(process.pid, 'SIGKILL');
  },
});
