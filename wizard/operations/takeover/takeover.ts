// The first deployment of an adopted cluster. It moves the members' settings and revocations into DIR.

import { rootOf } from '#pki';
import { readSigningCa } from '../../certificates/ca.ts';
import { importRevocations, recordFoundCertificates } from '../../certificates/ca-history.ts';
import { unlockCa, withDirLedger } from '../../dir/authority.ts';
import type { PlanEdit } from '../../dir/plan-draft.ts';
import { previewPlanEdit } from '../../dir/plan-draft.ts';
import type { Reporter } from '../../dir/session.ts';
import { anchorOf, listedCas, readMemberTrust } from '../../dir/trusted-cas.ts';
import { changeScopes } from '../../members/runtime/driver.ts';
import { inspectHosts } from '../../members/runtime/hosts/inspection.ts';
import { throwFindings } from '../../members/runtime/hosts/preflight.ts';
import { hostLayoutFor } from '../../members/runtime/runtimes.ts';
import { unusableHostsError } from '../../members/runtime/ssh/connect.ts';
import { withSshPool } from '../../members/runtime/ssh/ssh-pool.ts';
import type { Workspace } from '../../members/workspace.ts';
import { openWorkspace } from '../../members/workspace.ts';
import { compactionEffect, compactsByDefault } from '../../plan/compaction.ts';
import { withCipherSuites, withClusterDirectives, withMemberSettings } from '../../plan/edit-text.ts';
import type { Plan } from '../../plan/plan.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { beginWork } from '../../util/errors/work.ts';
import { escapeInvisible, pluralize } from '../../util/format.ts';
import { changePlan } from '../change-plan.ts';
import type { Deployment, DeployOptions } from '../deploy/deploy.ts';
import { deploy } from '../deploy/deploy.ts';
import { shareDirectives } from './kept-directives.ts';
import type { Account } from './kept-settings.ts';
import { accountForSettings, keptCipherSuites } from './kept-settings.ts';
import type { OldMember } from './old-member.ts';
import { readOldMember } from './old-member.ts';
import type { Outcome } from './old-settings.ts';
import type { NewTrust } from './trust.ts';
import { describeTrustChanges, findTrustObstacles } from './trust.ts';

/**
 * Reads the settings of the adopted members that still run as they were set up. It skips members whose takeover was
 * interrupted, because DIR already has their settings.
 */
async function readOldMembers(workspace: Workspace, { members, release = {} }: DeployOptions) {
  const context = { ...workspace, layout: hostLayoutFor(workspace.plan) };
  const request = { members, release, scopes: new Set(changeScopes), isDeployment: true };
  const { targets, failures } = await inspectHosts(context, request);
  if (failures.size > 0) throw unusableHostsError([...failures.values()]);
  return mapConcurrent(
    targets.filter(({ state }) => state.isForeign && state.isRunning),
    async ({ host, member, facts, release }) => ({
      member,
      version: release?.version ?? facts.foreign?.version ?? '',
      old: await readOldMember(host),
    }),
  );
}

async function readNewTrust({ plan, dir }: Workspace, imported: OldMember['revocations']): Promise<NewTrust> {
  const revoked = await withDirLedger({ dir }, (ledger) =>
    [...ledger.revocations().keys(), ...imported.keys()].map((serial) => {
      const subject = ledger.find(serial)?.subject;
      return [serial, `the certificate ${serial}${subject ? ` of ${subject}` : ''}`] as const;
    }),
  );
  const ca = await readSigningCa(dir);
  const trust = await readMemberTrust(plan, dir);
  const anchor = anchorOf(ca, trust);
  const anchors = [anchor, ...(anchor === ca.certificate ? ca.issuers : [])] as const;
  return { root: rootOf(ca), anchors, listed: listedCas(trust), signer: ca.certificate, revoked: new Map(revoked) };
}

function reportAccount(report: Reporter, { member: { name }, outcomes }: Account): void {
  const labels = (wanted: Outcome['kind']): string =>
    escapeInvisible(outcomes.flatMap(({ kind, label }) => (kind === wanted ? label : [])).join(', '));
  if (labels('kept') !== '') report.sayOnce(`${name} keeps: ${labels('kept')}`);
  report.sayOnce(`${name} gets the plan's equivalent of: ${labels('replaced')}`);
  for (const { kind, label, reason } of outcomes)
    if (kind === 'lost') report.warnOnce(escapeInvisible(`${name} loses ${label}: ${reason}`));
}

/**
 * Plans and reports a takeover, without changing anything.
 * @returns Undefined if no member still runs with its original setup.
 */
async function planTakeover(workspace: Workspace, options: DeployOptions) {
  const { plan, dirState, report, runtime } = workspace;
  if (options.onlyCertificates === true || !runtime.layout.hasMemberFiles) return undefined;
  if ((await runtime.driver.foreignMembers(dirState)).length === 0) return undefined;
  const found = await withSshPool(workspace, () => readOldMembers(workspace, options));
  if (found.length === 0) return undefined;
  const revocations = new Map(found.flatMap(({ old }) => [...old.revocations]));
  const trust = await readNewTrust(workspace, revocations);
  throwFindings(
    found.flatMap(({ member, old }) =>
      findTrustObstacles(plan, old, trust).map((finding) => ({ ...finding, member: member.name })),
    ),
  );
  const suites = found.map(({ old }) => keptCipherSuites(plan, old.settings)).find(Boolean);
  const addSuites = (text: string): string =>
    suites === undefined || plan.cluster.cipherSuites !== undefined ? text : withCipherSuites(text, suites);
  const withSuites = await previewPlanEdit(workspace, addSuites);
  const changed = found.map(({ member, old, version }) => {
    const account = accountForSettings(withSuites, member, old.settings, version);
    reportAccount(report, account);
    if (compactsByDefault(withSuites, account.member)) report.sayOnce(`after the takeover, ${compactionEffect}`);
    for (const line of describeTrustChanges(plan, member, old, trust)) report.warnOnce(escapeInvisible(line));
    return account.member;
  });
  if (revocations.size > 0)
    report.sayOnce(`the revocation list keeps ${pluralize(revocations.size, 'entry', 'entries')}`);
  const { shared, members } = shareDirectives(withSuites, changed);
  const edit: PlanEdit = (text) => members.reduce(withMemberSettings, withClusterDirectives(addSuites(text), shared));
  return { edit, revocations };
}

/**
 * Runs `deploy`, and takes over any adopted members. A takeover edits the plan once `review` has accepted the steps.
 */
export async function deployWithTakeover(workspace: Workspace, options: DeployOptions): Promise<Deployment> {
  const { dirState, now } = workspace;
  const takeover = await planTakeover(workspace, options);
  if (takeover === undefined) return deploy(workspace, options);
  const run = (plan: Plan, overrides: Pick<DeployOptions, 'dryRun' | 'review'>): Promise<Deployment> => {
    const members = plan.members.filter(({ name }) => options.members.some((member) => member.name === name));
    return deploy(openWorkspace(workspace, plan), { ...options, ...overrides, members });
  };
  const preview = await run(await previewPlanEdit(workspace, takeover.edit), { dryRun: true });
  if (options.dryRun === true) return preview;

  const { plan } = await changePlan(workspace, {
    edit: takeover.edit,
    async prepare(next) {
      await unlockCa(next);
      beginWork();
      await recordFoundCertificates(next.plan, dirState, now());
      await importRevocations(workspace, takeover.revocations);
    },
  });
  return run(plan, { review: async () => {} });
}
