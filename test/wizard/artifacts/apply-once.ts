import { applyArtifacts } from '../../../wizard/artifacts/apply.js';
import { samplePlan } from '../../support/plans.js';

// One run of apply as a process of its own, which kills itself at its n-th step: apply-once.js DIR [STEPS].

const [, , dir = '', steps] = process.argv;
let seen = 0;

await applyArtifacts({
  plan: samplePlan('included', 'local', 3),
  dir,
  now: () => new Date(),
  signal: new AbortController().signal,
  say: (text) => process.stderr.write(`${text}\n`),
  progress: (_done, _all, { artifact }) => {
    process.stdout.write(`${artifact.path}\n`);
    seen += 1;
    if (seen === Number(steps)) process.kill(process.pid, 'SIGKILL');
  },
});
