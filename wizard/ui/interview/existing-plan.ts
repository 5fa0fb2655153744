// Compares the arguments of `quorate init` with the plan that DIR has already.

import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { authorityFiles, readCertificates } from '#pki';
import { pkiFolder } from '../../dir/layout.ts';
import { isOwnHost } from '../../members/runtime/ssh/this-machine.ts';
import { applicationOf } from '../../plan/applications.ts';
import { isFilesOnly, type Plan } from '../../plan/plan.ts';
import { parseServerList } from '../../plan/server-list.ts';
import type { Context } from '../cli/command.ts';
import { readSuppliedCa } from '../cli/commands/cert/supplied-ca.ts';
import { canDeployOverSsh } from '../cli/prompts/offers.ts';
import type { Answers } from '../cli/prompts/question.ts';
import { planDiffers } from './create.ts';
import { answersFromOptions, applyEditOptions, type InitOptions } from './given-answers.ts';
import { applyReleaseOptions } from './release-options.ts';

function matchesAnswers(plan: Plan, answers: Answers): boolean {
  const [first] = plan.members;
  const planned = {
    run: isFilesOnly(plan) ? 'files' : plan.cluster.run,
    format: plan.cluster.run,
    count: String(plan.members.length),
    cluster: plan.cluster.name,
    engine: plan.cluster.engine,
    purpose: applicationOf(plan) ?? 'app',
    listen: first?.listen ?? first?.host,
    port: String(first?.clientPort),
  };
  return Object.entries(planned).every(([id, value]) => (answers[id] ?? value) === value);
}

function matchesServers({ cluster, members }: Plan, { servers, run = 'local' }: Answers): boolean {
  if (servers === undefined) return cluster.run === run && (run === 'local' || run === 'statefulset');
  const typed = parseServerList(String(servers)).servers;
  return (
    typed.length === members.length &&
    typed.every(({ destination, name }) =>
      members
        .filter((member) => name === undefined || member.name === name)
        .some(({ host, ssh = host, local }) => ssh === destination || (local && isOwnHost(destination))),
    )
  );
}

/** Whether the plan already has what it would record of `--etcd`. Hosts over SSH get the release from `deploy`. */
const matchesRelease = (plan: Plan, given: InitOptions): boolean =>
  canDeployOverSsh(plan) || isDeepStrictEqual(applyReleaseOptions(plan, given).plan.cluster, plan.cluster);

async function matchesCa(context: Context, { caCert, caKey }: InitOptions): Promise<boolean> {
  if (caCert === undefined) return true;
  const { certificates } = await readSuppliedCa(context, caCert, { key: caKey });
  const [present] = await readCertificates(join(context.dir, pkiFolder, authorityFiles.certificate)).catch(() => []);
  return certificates[0].pem === present?.pem;
}

/** Fails if the arguments differ from the existing plan, because `init` never changes a plan. */
export async function requireSamePlan(context: Context, given: InitOptions, plan: Plan): Promise<void> {
  const answers = answersFromOptions(given);
  const isSame =
    matchesAnswers(plan, answers) &&
    matchesServers(plan, answers) &&
    matchesRelease(plan, given) &&
    isDeepStrictEqual(applyEditOptions(plan, given).plan, plan) &&
    (await matchesCa(context, given));
  if (!isSame) throw planDiffers(context.dir, 'these arguments');
}
