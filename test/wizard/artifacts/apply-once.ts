import { applyArtifacts } from '../../../wizard/artifacts/apply.js';
import { silentReporter, withSay } from '../../../wizard/dir/session.js';
import { samplePlan } from '../../support/plans.js';
import { testWorkspace } from '../../support/workspace.js';

// One run of apply as a process of its own, which kills itself at its n-th step: apply-once.js DIR [STEPS].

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
