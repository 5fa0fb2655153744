// Scripts use these names, so a new field of the plan must not make one ambiguous. Name that field differently.

import test from 'ava';
import * as z from 'zod';
import { type FieldSchema, findField, formatFieldPath } from '../../../wizard/plan/field-paths.ts';
import { planSchema } from '../../../wizard/plan/schema.ts';

/** The last part of each path is enough for `--set`. */
const pinned = `
cluster.engine cluster.run cluster.filesOnly cluster.image cluster.etcdVersion cluster.cipherSuites cluster.instance
cluster.etcdPath
cluster.dataDir cluster.settings cluster.systemd cluster.systemd.Unit cluster.systemd.Service cluster.pod
cluster.pod.labels cluster.pod.annotations cluster.pod.env cluster.pod.resources cluster.pod.resources.limits
cluster.pod.securityContext cluster.pod.securityContext.privileged
cluster.pod.securityContext.allowPrivilegeEscalation cluster.pod.securityContext.readOnlyRootFilesystem
cluster.pod.securityContext.capabilities cluster.pod.securityContext.capabilities.add
cluster.pod.securityContext.seLinuxOptions cluster.pod.securityContext.seLinuxOptions.role
cluster.pod.securityContext.seLinuxOptions.level cluster.pod.securityContext.seccompProfile
cluster.pod.securityContext.appArmorProfile cluster.pod.startupProbe cluster.pod.livenessProbe
cluster.pod.readinessProbe cluster.ssh cluster.ssh.jump cluster.kubernetes cluster.kubernetes.namespace
cluster.kubernetes.context cluster.kubernetes.storage cluster.kubernetes.storageClass
cluster.kubernetes.imagePullSecrets cluster.kubernetes.nodeSelector cluster.kubernetes.tolerations
cluster.kubernetes.runAsUser cluster.kubeadm cluster.kubeadm.manifests pki.authority pki.caDays pki.intermediateDays
pki.certDays pki.nameConstraints pki.peerDomain pki.trustedCas pki.profiles access.users upkeep.onHosts upkeep.backups
upkeep.backups.keep upkeep.backups.everyHours upkeep.backups.command upkeep.backups.encrypt upkeep.backups.hostFolder
upkeep.keepHistory portal.url portal.graceDays portal.certificate portal.member portal.requests.contact portal.signIn
portal.signIn.formerIssuers portal.signIn.clientId portal.signIn.secretFile portal.signIn.clientAuth
portal.signIn.scopes portal.signIn.parameters portal.signIn.replace portal.signIn.assumeEmailVerified
portal.signIn.allowUnverifiedEmail portal.signIn.groups portal.signIn.blocked portal.signIn.checkMinutes
portal.signIn.maxDays portal.jobs controlPlane.hosts
`
  .trim()
  .split(/\s+/);

const resolve = (name: string): string => formatFieldPath(findField(name).path);

function namesIn({ properties = {}, items, anyOf = [] }: FieldSchema): readonly string[] {
  const children = [...Object.values(properties), items, ...anyOf].filter((child) => typeof child === 'object');
  return [...Object.keys(properties), ...children.flatMap((child) => namesIn(child as FieldSchema))];
}

test('every part of a pinned path can be left out, except the last', (t) => {
  for (const path of pinned) {
    const steps = path.split('.');
    for (const at of steps.keys()) t.is(resolve(steps.slice(at).join('.')), path);
  }
});

test('every short name that is accepted is pinned', (t) => {
  const names = new Set(namesIn(z.toJSONSchema(planSchema, { io: 'input', unrepresentable: 'any' })));
  const accepted = [...names].flatMap((name) => {
    try {
      return resolve(name);
    } catch {
      return [];
    }
  });
  const isField = (path: string): boolean => path.includes('.') && !path.startsWith('cluster.settings.');
  t.deepEqual(accepted.filter(isField).toSorted(), pinned.toSorted());
});
