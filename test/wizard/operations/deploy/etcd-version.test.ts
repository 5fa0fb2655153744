import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import test from 'ava';
import * as z from 'zod';
import { onDisk } from '../../../../wizard/dir/dir-state.ts';
import { silentReporter } from '../../../../wizard/dir/session.ts';
import { StateSection } from '../../../../wizard/dir/state.ts';
import { defaultEtcdVersion } from '../../../../wizard/members/engine/etcd-versions.ts';
import type { HostFacts } from '../../../../wizard/members/runtime/hosts/facts.ts';
import type { Host, HostContext } from '../../../../wizard/members/runtime/hosts/host.ts';
import { ReleaseResolver } from '../../../../wizard/members/runtime/hosts/releases.ts';
import { hostLayoutFor } from '../../../../wizard/members/runtime/runtimes.ts';
import { defaultPlan, type Plan } from '../../../../wizard/plan/plan.ts';
import { planFromAnswers } from '../../../../wizard/ui/interview/questions/answers.ts';
import { temporaryFolder } from '../../../support/folders.ts';

const emptyHost: Partial<HostFacts> = { architecture: 'x86_64', data: [] };

const downloads = test.macro(async (t, hosts: object, version: string, fields: object = {}) => {
  const plan: Plan = { ...defaultPlan, cluster: { name: 'demo', engine: 'etcd', run: 'systemd', ...fields } };
  const mirror = createServer((_, response) => response.writeHead(404).end());
  await once(mirror.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => mirror.close().closeAllConnections());
  const dir = temporaryFolder(t);
  process.env.QUORATE_ETCD_MIRROR = `http://127.0.0.1:${(mirror.address() as AddressInfo).port}`;
  process.env.XDG_CACHE_HOME = dir;
  await new StateSection('hosts', z.unknown()).write(onDisk(dir), hosts);
  const layout = hostLayoutFor(plan);
  const context: Partial<HostContext> = {
    plan,
    dir,
    dirState: onDisk(dir),
    layout,
    signal: AbortSignal.timeout(60_000),
    report: silentReporter,
  };
  const target = { host: { member: plan.members[0] } as Host, facts: emptyHost as HostFacts };
  await t.throwsAsync(new ReleaseResolver(context as HostContext, {}, []).forMember(target), {
    message: (text) => text.includes(`/v${version}/`),
  });
});

const record = { certificates: '', settings: '', suffix: '', release: '3.5.21' };

test.serial('an empty host of a new cluster gets the default etcd', downloads, {}, defaultEtcdVersion);
test.serial('an empty host gets the recorded etcd of its cluster', downloads, { m1: record }, '3.5.21');
test.serial('an empty host gets the etcd of the plan', downloads, { m1: record }, '3.5.22', { etcdVersion: '3.5.22' });
test.serial('a cluster from before versions were recorded stays on etcd 3.5', downloads, { m1: 'digest' }, '3.5.37');

test('a new plan for pods names the image of the default etcd', (t) => {
  for (const run of ['static-pod', 'statefulset']) {
    const { image } = planFromAnswers({ cluster: 'demo', engine: 'etcd', run }).plan.cluster;
    t.true(image?.endsWith(`:v${defaultEtcdVersion}`), run);
  }
});
