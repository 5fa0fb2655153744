// Lists the members that a plan adds, and finds restarts by comparing the files that the members start with.

import { relative } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { parseAllDocuments } from 'yaml';
import { memberTree } from '../../../dir/layout.ts';
import { listedCas, memberTrustOf } from '../../../dir/trusted-cas.ts';
import { engineFor } from '../../../members/engine/engines.ts';
import { hostLayoutFor, runtimeFor } from '../../../members/runtime/runtimes.ts';
import { compareSettings } from '../../../members/runtime/setting-changes.ts';
import { findPlanField, formatPlannedSetting, formatPresentValue } from '../../../members/runtime/setting-texts.ts';
import { isAheadOf, isSameHost, listDepartures } from '../../../plan/departures.ts';
import { entryPath } from '../../../plan/differences.ts';
import { clientUrl, type Member, type Plan, peerUrl, plannedEtcdVersion, quorumSize } from '../../../plan/plan.ts';
import { memoizeRecent } from '../../../util/cached.ts';
import { valueAt } from '../../../util/input.ts';
import { automaticChange } from '../../edits/change.ts';
import { describeDeparture, refuseDepartures } from '../../edits/departures.ts';
import type { ListedChange } from './fields.ts';
import { deletedMembers, membersOnlyIn, runsOnHosts } from './refusals.ts';

export function listAddedMembers(base: Plan, plan: Plan): readonly ListedChange[] {
  // A new name at the address of a deleted member is a renaming, which is refused.
  const renamedUrls = deletedMembers(base, plan).map(peerUrl);
  return membersOnlyIn(plan, base)
    .filter((member) => !renamedUrls.includes(peerUrl(member)))
    .map((member) => {
      const effect = `joins the cluster at ${clientUrl(member)}, and gets a copy of all data`;
      return {
        ...automaticChange('member', 'add', `member ${member.name}`, effect),
        fields: [entryPath('members', member.name)],
      };
    });
}

export function listDepartingMembers(base: Plan, plan: Plan): readonly ListedChange[] {
  const leaving = listDepartures(plan).filter((departure) => isAheadOf(base, departure));
  const fields = leaving.flatMap(({ name }) => ['', '.host'].map((field) => entryPath('members', name) + field));
  const refused = refuseDepartures(base, leaving);
  return (refused.length > 0 ? refused : leaving.map(describeDeparture)).map((change) => ({ ...change, fields }));
}

/** Stands for DIR in the settings of local members. */
const anyDir = '/DIR';

const renderPodTemplate = memoizeRecent((manifests: string): string => {
  const objects = parseAllDocuments(manifests).map((document): unknown => document.toJS());
  const statefulSet = objects.find((object) => valueAt(object, 'kind') === 'StatefulSet');
  return JSON.stringify(valueAt(statefulSet, 'spec', 'template'));
});

/** Renders the files that a member reads only when it starts, by path. */
function renderStartFiles(plan: Plan, member: Member): ReadonlyMap<string, string> {
  const { layout } = runtimeFor(plan);
  if (plan.cluster.run === 'statefulset')
    return new Map(layout.clusterFiles().map(({ path, content }) => [path, renderPodTemplate(content)]));
  const files = layout.files(member, anyDir);
  if (!runsOnHosts(plan)) return new Map(files.map(({ path, content }) => [path, content]));
  const { hostPath, startFiles } = hostLayoutFor(plan);
  const onHost = files.map(
    ({ path, content }) => [hostPath(relative(memberTree(member.name), path)), content] as const,
  );
  return new Map(onHost.filter(([path]) => startFiles(member).includes(path)));
}

/** Why one member restarts. */
interface Cause {
  readonly member: string;
  readonly subject: string;
  readonly was: string;
  readonly fields: readonly string[];
}

function findCauses(base: Plan, plan: Plan, member: Member): readonly Cause[] {
  const present = base.members.find(({ name }) => name === member.name);
  if (present === undefined || (member.replaces !== undefined && !isSameHost(present.host, member.host))) return [];
  const before = renderStartFiles(base, present);
  const after = renderStartFiles(plan, member);
  const causes = [...after]
    .flatMap(([path, text]) => compareSettings(path, before.get(path) ?? '', text))
    .map((setting) => ({
      member: member.name,
      subject: formatPlannedSetting(setting),
      was: formatPresentValue(setting),
      fields: [findPlanField(plan, member, setting) ?? findPlanField(base, present, setting) ?? []].flat(),
    }));
  // Kubernetes replaces the pods after any change of their template, also of a setting for the first start.
  if (plan.cluster.run === 'statefulset' && causes.length === 0 && !isDeepStrictEqual(before, after))
    return [{ member: member.name, subject: 'pod template', was: 'is changed', fields: [] }];
  // The version is in no start file. Without one, the hosts keep the etcd that they have.
  const [oldVersion, version] = [plannedEtcdVersion(base), plannedEtcdVersion(plan)];
  if (version === undefined || version === oldVersion) return causes;
  const was = `was ${oldVersion ?? 'unset'}`;
  return [...causes, { member: member.name, subject: `etcd ${version}`, was, fields: ['cluster.etcdVersion'] }];
}

function describeRestarts({ members }: Plan, names: readonly string[]): string {
  const restarts = `restarts ${names.join(', ')}`;
  if (quorumSize(members.length) === members.length) return `${restarts}; requests fail meanwhile`;
  return names.length > 1 ? `${restarts}, one at a time` : restarts;
}

/** etcd reads its CA file only when it starts. */
function findTrustCauses(base: Plan, plan: Plan): readonly Cause[] {
  const [before, after] = [base, plan].map((each) => listedCas(memberTrustOf(each)).map(({ pem }) => pem));
  if (engineFor(plan).reloadsCa || isDeepStrictEqual(before, after)) return [];
  return base.members.map(({ name }) => ({ member: name, subject: 'trusted CAs', was: 'are changed', fields: [] }));
}

/** Lists each setting that changes, with the members that restart for it. */
export function listRestarts(base: Plan, plan: Plan): readonly ListedChange[] {
  const causes = [...plan.members.flatMap((member) => findCauses(base, plan, member)), ...findTrustCauses(base, plan)];
  const keyOf = ({ subject, was }: Cause): string => `${subject}\n${was}`;
  return [...new Map(causes.map((cause) => [keyOf(cause), cause]))].map(([key, { subject, was }]) => {
    const alike = causes.filter((cause) => keyOf(cause) === key);
    const restarts = describeRestarts(base, [...new Set(alike.map(({ member }) => member))]);
    return {
      ...automaticChange('member', 'change', subject, `${restarts} (${was})`),
      fields: alike.flatMap(({ fields }) => fields),
    };
  });
}
