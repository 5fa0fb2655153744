// Quorate approves its own work: either a plan is refused, or `doctor` finds no error in its members' files.

import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import test from 'ava';
import { flagNames } from '#cluster/settings';
import { desiredArtifacts } from '../../../../wizard/artifacts/desired.ts';
import { examineConfigFiles } from '../../../../wizard/doctor/settings/findings.ts';
import { etcdFlags, parseRelease } from '../../../../wizard/plan/etcd-flags.ts';
import { parsePlan } from '../../../../wizard/plan/parse.ts';
import { type Plan, plannedEtcdVersion } from '../../../../wizard/plan/plan.ts';
import { cipherSuites, engineNames } from '../../../../wizard/plan/values.ts';
import { WizardError } from '../../../../wizard/util/errors/errors.ts';
import { fc } from '../../../support/fast-check.ts';
import { temporaryFolder } from '../../../support/folders.ts';

function parseUnlessRefused(cluster: object, member: object): Plan | undefined {
  const members = [{ name: 'demo-0', host: 'demo-0.demo.default.svc', ...member }];
  try {
    return parsePlan({ version: 1, cluster: { name: 'demo', ...cluster }, members }, 'the plan').plan;
  } catch (error) {
    if (error instanceof WizardError && error.code === 'plan-refused') return undefined;
    throw error;
  }
}

/** Writes the files without certificates, and returns the errors of `doctor`. */
async function examineFilesOf(plan: Plan, dir: string): Promise<readonly string[]> {
  const files = desiredArtifacts(plan, dir)
    .filter((artifact) => artifact.kind === 'file')
    .filter(({ path }) => /(member\.env|\/(etcd|quorate)\.service|\.yaml)$/.test(path));
  for (const { path, content } of files) {
    mkdirSync(dirname(join(dir, path)), { recursive: true });
    writeFileSync(join(dir, path), content);
  }
  const paths = files.map(({ path }) => join(dir, path));
  const installed = parseRelease(plannedEtcdVersion(plan) ?? '');
  const { found, members } = await examineConfigFiles(paths, { installed, now: new Date() });
  const errors = found.filter(({ severity }) => severity === 'error');
  return members.length === 0 ? ['no member was found'] : errors.map(({ code, what }) => `${code}: ${what}`);
}

const values = ['text', true, 0, 150, -1, '+5', '7s', '5μs', '1.5', '<name>', '{{ name }}', '$NAME %n # "a\\'];
const names = [...new Set([...flagNames, ...etcdFlags.keys()])];

const urls = fc
  .array(
    fc.tuple(
      fc.constantFrom('https', 'https', 'http'),
      fc.constantFrom(
        '10.0.0.1',
        '10.0.0.2',
        '127.0.0.1',
        '0.0.0.0',
        '[::]',
        '[::1]',
        'localhost',
        'LOCALHOST',
        '127.1',
      ),
      fc.constantFrom(2379, 2380, 2381, 4001, 9379),
    ),
    { minLength: 1, maxLength: 2 },
  )
  .map((all) => all.map(([scheme, host, port]) => `${scheme}://${host}:${port}`).join(','));

/** An object with up to this many of the fields, so that most plans have at most one mistake. */
const someOf = (fields: Record<string, fc.Arbitrary<unknown>>, maxLength: number) =>
  fc
    .array(fc.oneof(...Object.entries(fields).map(([name, value]) => fc.tuple(fc.constant(name), value))), {
      maxLength,
    })
    .map((entries) => Object.fromEntries(entries));

const settings = someOf(
  {
    'listen-client-urls': urls,
    'listen-metrics-urls': urls,
    'heartbeat-interval': fc.constantFrom(50, 200, 300),
    'election-timeout': fc.constantFrom(500, 2000, 60_000),
    'tls-min-version': fc.constantFrom('TLS1.2', 'TLS1.3'),
    'experimental-tls-min-version': fc.constant('TLS1.3'),
    'tls-max-version': fc.constantFrom('TLS1.2', 'TLS1.3'),
    'auto-compaction-mode': fc.constantFrom('periodic', 'revision'),
    'auto-compaction-retention': fc.constantFrom('1h', 1000),
    logger: fc.constantFrom('zap', 'capnslog'),
    'log-outputs': fc.constantFrom('stderr', 'stdout,stderr'),
    'v2-deprecation': fc.constantFrom('not-yet', 'write-only', 'write-only-skip-check'),
    'feature-gates': fc.constantFrom('InitialCorruptCheck=true', 'PriorityRequest=true'),
  },
  2,
);

const clusters = fc
  .tuple(
    fc.record(
      { settings, cipherSuites: fc.subarray([...cipherSuites], { minLength: 3 }) },
      { requiredKeys: ['settings'] },
    ),
    someOf(
      {
        etcdVersion: fc.constantFrom('3.4.23', '3.5.21', '3.6.18', '3.7.5'),
        image: fc.constantFrom('registry.k8s.io/etcd:3.6.4-0', 'example.org/etcd:3.5', 'example.org/store:latest'),
        dataDir: fc.constantFrom('/srv/store', '/srv/YOUR_FOLDER'),
        systemd: fc.constant({ Service: { Environment: 'GOGC=50', User: 'store' } }),
        pod: fc.constant({ env: [{ name: 'GOGC', value: '50' }], livenessProbe: { periodSeconds: 5 } }),
      },
      2,
    ),
  )
  .map(([ofFlags, others]) => ({ ...ofFlags, ...others }));

const members = someOf(
  {
    settings,
    host: fc.constantFrom('10.0.0.1', 'fd00::1', 'localhost', 'YOUR_HOST'),
    peerHost: fc.constantFrom('10.0.0.2', 'peer.example.org'),
    listen: fc.constantFrom('0.0.0.0', '::', '10.0.0.2'),
    peerPort: fc.constantFrom(2379, 2381, 4001),
  },
  3,
);

for (const engine of engineNames) {
  for (const run of ['local', 'systemd', 'static-pod', 'statefulset'])
    test(`doctor finds no error in the files of an accepted plan: ${engine}, ${run}`, async (t) => {
      const dir = temporaryFolder(t);
      let accepted = 0;
      const property = fc.asyncProperty(clusters, members, async (cluster, member) => {
        const plan = parseUnlessRefused({ ...cluster, engine, run }, member);
        if (plan === undefined) return;
        accepted += 1;
        const errors = await examineFilesOf(plan, dir);
        if (errors.length > 0) throw new Error(errors.join('\n'));
      });
      await fc.assert(property, { numRuns: 150 });
      t.true(accepted > 15, `only ${accepted} plans were accepted`);
    });

  for (const run of ['systemd', 'static-pod'])
    test(`doctor accepts every value that the plan accepts for a setting: ${engine}, ${run}`, async (t) => {
      const dir = temporaryFolder(t);
      for (const value of values) {
        const isAccepted = (given: object): boolean =>
          parseUnlessRefused({ engine, run, settings: given }, {}) !== undefined;
        const all = {};
        for (const name of names) if (isAccepted({ ...all, [name]: value })) Object.assign(all, { [name]: value });
        const plan = parseUnlessRefused({ engine, run, settings: all }, {});
        t.deepEqual(plan && (await examineFilesOf(plan, dir)), [], String(value));
      }
    });
}
