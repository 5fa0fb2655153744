import test from 'ava';
import { inspectKubeadmManifest } from '../../../../wizard/members/runtime/external/kubeadm-manifest.ts';
import { defaultPlan } from '../../../../wizard/plan/plan.ts';
import { kubeadmManifest, type ManifestChanges } from './kubeadm-manifest.ts';

const member = { name: 'node1', host: '10.0.0.1', clientPort: 2379, peerPort: 2380, addresses: [] };
const plan = { ...defaultPlan, members: [member, { ...member, name: 'node2', host: '10.0.0.2' }] };
const inspect = (changes: ManifestChanges, dataDir?: string) =>
  inspectKubeadmManifest(kubeadmManifest(changes), plan, { ...member, ...(dataDir && { dataDir }) });

test('the data folder is resolved through the volume', (t) => {
  for (const dataDir of [undefined, '/srv/backup', '/var/lib/etcd'])
    t.is(inspect({ hostPath: '/srv/backup/' }, dataDir).dataFolder, '/srv/backup');
  t.is(inspect({ hostPath: '/srv', args: ['--data-dir', '/var/lib/etcd/new/'] }).dataFolder, '/srv/new');
  t.is(inspect({ mounts: [{ name: 'disk', mountPath: '/var' }] }).dataFolder, '/var/lib/etcd');
  const mounts = [{ name: 'disk', mountPath: '/data', subPath: 'etcd' }];
  t.is(inspect({ args: ['--data-dir=/data'], mounts }).dataFolder, '/mnt/disk/etcd');
});

test("the version is the image's tag", (t) => {
  const images = ['etcd:3.6.4-0', 'example.org:3000/etcd:v3.7.1@sha256:3a', 'example.org:3000/etcd'];
  t.deepEqual(
    images.map((image) => inspect({ image }).version),
    ['3.6.4', '3.7.1', undefined],
  );
});

test('a pod that would not use the restored data is refused', (t) => {
  for (const [changes, message] of [
    [{ args: ['--data-dir=/var/lib/etcd-new'] }, /no --data-dir on a hostPath volume/],
    [{ args: ['--name=node2'] }, /is for the member node2/],
    [{ args: ['--initial-advertise-peer-urls=https://10.0.0.9:2380'] }, /has the peer URL https:\/\/10\.0\.0\.9/],
    [{ args: ['--config-file=/etcd.yaml'] }, /uses --config-file/],
    [{ env: [{ name: 'ETCD_WAL_DIR', value: '/wal' }] }, /uses --wal-dir/],
    [{ mounts: [{ name: 'disk', mountPath: '/var/lib/etcd/member/wal' }] }, /mounts another volume/],
  ] as const)
    t.throws(() => inspect(changes), { message });
  t.throws(() => inspect({}, '/srv/etcd'), { message: /in \/var\/lib\/etcd, and the plan says \/srv\/etcd/ });
  t.throws(() => inspectKubeadmManifest('{', plan, member), { message: /is not a pod/ });
});
