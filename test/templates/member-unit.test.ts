import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import { type CertificateUnits, certificateUnits, type MemberUnit, memberUnit, TemplateError } from '#templates';
import { requires } from '../support/required-tools.ts';
import { hostileValues } from './hostile.ts';
import { verified } from './systemd.ts';

const unit: MemberUnit = {
  description: 'Quorate member of the cluster demo',
  documentation: 'https://example.org/',
  command: ['quorate', 'serve'],
  finalExitCode: 3,
  environmentFile: '/etc/quorate/member.env',
  user: 'quorate',
  startChecks: {
    script: '/etc/quorate/start-checks.sh',
    dataLink: '/etc/quorate/.data',
    clientPort: 2379,
    peerPort: 2380,
  },
  directives: { Unit: { After: ['time-sync.target'] }, Service: { CPUQuota: '50%', IOAccounting: true } },
};

const certificates: CertificateUnits = {
  user: 'quorate',
  from: '/etc/quorate',
  to: '/run/quorate',
  files: ['server.crt', 'server.key'],
};
const beside = certificateUnits(certificates);

const systemd = requires('systemd-analyze');

for (const lowPort of [true, false]) {
  systemd.test(
    `systemd has nothing to say against the unit of a member ${lowPort ? 'with' : 'without'} a port below 1024`,
    (t) => {
      t.deepEqual(verified({ ...beside, 'quorate.service': memberUnit({ ...unit, lowPort }) }), {
        status: 0,
        said: '',
      });
    },
  );
}

systemd.test('systemd does object to a unit with a mistake in it', (t) => {
  t.regex(
    verified({ 'quorate.service': memberUnit(unit).replace('Type=exec', 'Type=exce') }).said,
    /Failed to parse service type/,
  );
});

systemd.test('systemd has nothing to say against hostile descriptions and arguments', (t) => {
  const values = hostileValues.filter((value) => !/[\n\t]/.test(value));
  const text = memberUnit({ ...unit, description: values.join(' '), command: ['quorate', ...values] });
  t.deepEqual(verified({ 'quorate.service': text }), { status: 0, said: '' });
});

systemd.test('systemd rates the exposure of a member as ok', (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'quorate-security-'));
  t.teardown(() => rmSync(folder, { recursive: true }));
  const path = join(folder, 'quorate.service');
  writeFileSync(path, memberUnit(unit));
  const report = execFileSync('systemd-analyze', ['security', '--offline=true', '--threshold=20', path], {
    encoding: 'utf8',
  });
  t.regex(report, /exposure level.*OK/);
});

test("a unit keeps keys from the member's disk rights, restarts it, and lets V8 compile", (t) => {
  const text = memberUnit(unit);
  for (const line of ['User=quorate', 'CapabilityBoundingSet=', 'Restart=always', 'LimitNOFILE=65536', 'Type=exec']) {
    t.true(text.split('\n').includes(line), line);
  }
  t.false(text.includes('MemoryDenyWriteExecute'));
});

const account = { user: 'svc', group: 'staff' };

/** The lines of the unit that match the pattern. */
const variations: Record<string, readonly [fields: Partial<MemberUnit>, pattern: RegExp, lines: readonly string[]]> = {
  'an account and its group': [{ account }, /^(User|Group)=/, ['User=svc', 'Group=staff']],
  'an account that a directory service may have': [{ account }, /nss-user/, ['After=nss-user-lookup.target']],
  "a data folder for an account's primary group": [
    { account: { user: 'svc' }, dataFolder: '/srv/etcd' },
    /^ExecStartPre=.*(mkdir|install)/,
    ['ExecStartPre=+install -d -m 0700 -o svc /srv/etcd'],
  ],
  'a data folder whose parent may be missing': [
    { account, dataFolder: '/srv/data/etcd' },
    /^ExecStartPre=.*(mkdir|install)/,
    [
      'ExecStartPre=+sh -c "umask 022 && mkdir -p /srv/data"',
      'ExecStartPre=+install -d -m 0700 -o svc -g staff /srv/data/etcd',
    ],
  ],
};

for (const [title, [fields, pattern, expected]] of Object.entries(variations))
  test(`a member's unit with ${title}`, (t) => {
    const lines = memberUnit({ ...unit, ...fields }).split('\n');
    t.deepEqual(
      lines.filter((line) => pattern.test(line)),
      expected,
    );
  });

test("a member's unit with only the required options runs only its command", (t) => {
  const { description, command, environmentFile, user } = unit;
  t.deepEqual(memberUnit({ description, command, environmentFile, user }).match(/^Exec.*/gm), [
    'ExecStart=quorate serve',
  ]);
});

test("every line of a member's unit is a directive, a section or a comment", (t) => {
  const directives = { Service: { Type: 'notify' } };
  const text = memberUnit({ ...unit, command: ['/opt/etcd'], dataFolder: '/srv/etcd', directives });
  t.notRegex(text, /^(?![#[]|\w+=)./m);
});

for (const value of ['a\nExecStartPre=/bin/id', 'a\0', 'a\r']) {
  test(`${JSON.stringify(value)} cannot add a line to a unit`, (t) => {
    t.throws(() => memberUnit({ ...unit, description: value }), { instanceOf: TemplateError });
    t.throws(() => memberUnit({ ...unit, command: ['quorate', value] }), { instanceOf: TemplateError });
    t.throws(() => memberUnit({ ...unit, user: value }), { instanceOf: TemplateError });
    for (const Service of [{ Nice: `${value}1` }, { [value]: 1 }, { Nice: '1\\' }])
      t.throws(() => memberUnit({ ...unit, directives: { Service } }), { instanceOf: TemplateError });
    t.throws(() => certificateUnits({ ...certificates, files: [value] }), { instanceOf: TemplateError });
  });
}

test("a directive of the plan adds to the unit's lists, and replaces its other values", (t) => {
  const lists = {
    Unit: ['Documentation', 'Wants', 'After', 'RequiresMountsFor'],
    Service: [
      'ExecStartPre',
      'EnvironmentFile',
      'RestartPreventExitStatus',
      'ReadWritePaths',
      'CapabilityBoundingSet',
      'AmbientCapabilities',
      'RestrictAddressFamilies',
      'RestrictNamespaces',
      'SystemCallArchitectures',
      'SystemCallFilter',
    ],
  };
  const linesOf = (name: string, directives: object): string[] =>
    memberUnit({ ...unit, dataFolder: '/mnt/data', lowPort: true, directives })
      .split('\n')
      .filter((line) => line.startsWith(`${name}=`));
  for (const [section, names] of Object.entries(lists))
    for (const name of names) {
      const own = linesOf(name, {});
      t.not(own.length, 0, name);
      t.deepEqual(linesOf(name, { [section]: { [name]: 'added' } }), [...own, `${name}=added`]);
    }
  t.deepEqual(linesOf('Restart', { Service: { Restart: 'no' } }), ['Restart=no']);
});
