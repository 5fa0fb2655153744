// The list of changes that `apply` shows is compared with what it then changes on booted hosts.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { ExecutionContext } from 'ava';
import type { Change } from '../../wizard/operations/edits/change.ts';
import { serviceName } from '../../wizard/plan/plan.ts';
import { testEngine } from '../support/engines.ts';
import { main } from '../support/quorate.ts';
import { until } from '../support/wait.ts';
import { bootInstalledServers } from './installed.ts';
import { eventually } from './node.ts';
import { type Admin, programOf, withCommandHost } from './quorate.ts';
import { onServers, type Server, type Servers } from './servers.ts';
import { folderWithPlan, refused, writeMemberFiles } from './site.ts';

interface Site {
  readonly network: Servers<3>;
  readonly admin: Admin;
  readonly unit: string;
}

interface HostSnapshot {
  /** The lines `NAME=VALUE` of the settings file and the unit. */
  readonly lines: readonly string[];
  /** A line with the digest and path of each file. */
  readonly digests: readonly string[];
  readonly invocation: string;
}

const settingsFile = '/etc/quorate/member.env';

async function readHost({ unit }: Site, host: Server): Promise<HostSnapshot> {
  // The file `deployment` and hidden files are records of the installation, and not configuration.
  const files = 'find /etc/quorate* /etc/systemd/system -type f ! -name deployment ! -name ".*"';
  const text = await host.run(`cat ${settingsFile} /etc/systemd/system/${unit}.service`);
  return {
    lines: text.match(/^\w+=.*/gm) ?? [],
    digests: (await host.run(`${files} -exec sha256sum {} +`)).trim().split('\n'),
    invocation: await host.run(`systemctl show -P InvocationID ${unit}`),
  };
}

const readHosts = (site: Site) => Promise.all(site.network.servers.map((host) => readHost(site, host)));

const onlyIn = (lines: readonly string[], others: readonly string[]): string[] =>
  lines.filter((line) => !others.includes(line));

/** Describes the difference between two snapshots of a host, with one line for each fact. */
function observedFacts(before: HostSnapshot, after: HostSnapshot): string[] {
  const files = [...onlyIn(before.digests, after.digests), ...onlyIn(after.digests, before.digests)];
  return [
    ...onlyIn(before.lines, after.lines).map((line) => `- ${line.replaceAll('"', '')}`),
    ...onlyIn(after.lines, before.lines).map((line) => `+ ${line.replaceAll('"', '')}`),
    ...files.map((line) => `file ${basename(line)}`),
    ...(before.invocation === after.invocation ? [] : ['restart']),
  ];
}

/** Converts a change of the list to the facts that `observedFacts` should find. */
function listedFacts({ subject, effect }: Change): string[] {
  if (subject === 'files on hosts') return (effect.split(': ')[1] ?? '').split(', ').map((name) => `file ${name}`);
  const restart = effect.includes('restarts ') ? ['restart'] : [];
  const [, was] = /^was (.*?); /.exec(effect) ?? [];
  if (was === undefined) return restart;
  const [name = '', value = ''] = subject.split(/[ =]/);
  const key = /^[a-z]/.test(name) ? `ETCD_${name.toUpperCase().replaceAll('-', '_')}` : name;
  return [
    ...(was === 'unset' ? [] : [`- ${key}=${was}`]),
    ...(['(default)', '(removed)'].includes(value) ? [] : [`+ ${key}=${value}`]),
    ...restart,
  ];
}

const sorted = (facts: readonly string[]): string[] => [...new Set(facts)].sort();

/**
 * Applies the plan, and asserts that each host has changed exactly as listed.
 * @returns The facts that changed on any host.
 */
async function applyAsListed(t: ExecutionContext, site: Site, situation: string): Promise<string[]> {
  const before = await readHosts(site);
  const { code, stdout, stderr } = await site.admin.quorate('apply', '--live', '--yes', '--json');
  t.is(code, 0, `${situation}: ${stderr}`);
  const after = await readHosts(site);
  const changes: readonly Change[] = JSON.parse(stdout).changes;
  t.log(situation, ...changes.map(({ subject, effect }) => `\n  ${subject}  ${effect}`));
  const observed = before.map((host, at) => sorted(observedFacts(host, after[at] ?? host)));
  const listed = before.map((_, at) => {
    const own = changes.filter(({ kind, effect }) => kind === 'member' && effect.includes(`m${at + 1}`));
    return sorted(own.flatMap(listedFacts));
  });
  t.deepEqual(listed, observed, situation);
  return sorted(observed.flat());
}

async function findMembersWith({ network }: Site, line: string): Promise<string[]> {
  const texts = await Promise.all(network.servers.map(({ disk }) => readFile(join(disk, settingsFile), 'utf8')));
  return texts.flatMap((text, at) => (text.replaceAll('"', '').includes(`${line}\n`) ? `m${at + 1}` : []));
}

/** Starts an apply, and sends it the signal of Ctrl-C as soon as the first host has this line in its settings. */
async function interruptApply(t: ExecutionContext, site: Site, line: string): Promise<void> {
  const { network, admin } = site;
  const words = [main, '--dir', admin.dir, 'apply', '--live', '--yes'];
  const child = spawn(...network.admin(process.execPath, ...words), { stdio: 'ignore' });
  t.teardown(() => void child.kill());
  const exit = once(child, 'exit');
  await until('a host has the setting', async () => (await findMembersWith(site, line)).length > 0, 300_000);
  child.kill('SIGINT');
  t.is((await exit)[0], 130);
  // An action that has begun on a host continues without the command.
  for (const host of network.servers) await host.run('flock /run/quorate-deploy.lock true');
}

async function awaitHealth({ network }: Site): Promise<void> {
  for (const host of network.servers) await eventually(() => host.run('curl -fs -m 5 127.0.0.1:2381/health'));
}

// apply-under-load.long.test.ts has the included store.
const engine = testEngine('etcd');

onServers.serial(`apply changes on the hosts exactly what it lists: ${engine}`, async (t) => {
  const network = withCommandHost(t, await bootInstalledServers(t, 3));
  const admin = await folderWithPlan(t, network, { engine });
  const site = { network, admin, unit: serviceName({ engine }) };
  const file = join(admin.dir, 'quorate.yaml');
  const readPlan = () => readFile(file, 'utf8');
  const edit = async (from: string, to: string) => writeFile(file, (await readPlan()).replace(from, to));
  await admin.runOk('deploy', '--yes', ...programOf(engine));

  const fields = 'settings: { quota-backend-bytes: 3000000000 }, systemd: { Service: { LimitNOFILE: 9000 } },';
  await edit('cluster: {', `$& ${fields}`);
  await writeMemberFiles(admin);
  await edit('settings: {', '$& snapshot-count: 20000,');
  await edit('name: m1,', '$& addresses: [db.example.org],');
  const pending = await applyAsListed(t, site, 'after deploy --script');
  t.true(pending.includes('+ ETCD_QUOTA_BACKEND_BYTES=3000000000'));
  t.true(pending.includes('- LimitNOFILE=65536'));

  await edit('snapshot-count: 20000', 'snapshot-count: 21000');
  await interruptApply(t, site, 'ETCD_SNAPSHOT_COUNT=21000');
  await awaitHealth(site);
  t.true((await applyAsListed(t, site, 'after Ctrl-C')).includes('+ ETCD_SNAPSHOT_COUNT=21000'));

  const [, , h3] = network.servers;
  await h3.stop();
  await edit(', quota-backend-bytes: 3000000000', '');
  await refused(t, admin, 'apply', '--live', '--yes');
  await h3.boot();
  await awaitHealth(site);
  t.true((await applyAsListed(t, site, 'after a host was down')).includes('- ETCD_QUOTA_BACKEND_BYTES=3000000000'));

  // m3 is never restarted first, so at least one other member gets the value before m3 fails.
  const plan = await readPlan();
  const assignments = ['--set', 'snapshot-count=22000', '--set', 'members[m3].systemd.Service.LimitNOFILE=8'];
  const failure = await refused(t, admin, 'apply', '--yes', ...assignments);
  t.log(failure);
  t.is(await readPlan(), plan);
  const named = failure.match(/m\d(?= still has snapshot-count 22000$)/gm);
  t.deepEqual(named, await findMembersWith(site, 'ETCD_SNAPSHOT_COUNT=22000'));
  t.true((await applyAsListed(t, site, 'after a rollback of --set')).includes('- ETCD_SNAPSHOT_COUNT=22000'));

  await edit('LimitNOFILE: 9000', 'LimitNOFILE: 8');
  const ofHandEdit = await refused(t, admin, 'apply', '--live', '--yes');
  t.regex(ofHandEdit, /the plan still has cluster\.systemd\.Service\.LimitNOFILE: 8$/m);
  t.regex((await admin.quorate('plan', '--live')).stdout, /LimitNOFILE=8 +was 9000; restarts m\d, m\d, m\d/);
  await writeFile(file, plan);
  await writeMemberFiles(admin);
  t.deepEqual(await applyAsListed(t, site, 'after an edit was rolled back and undone'), []);
  t.notRegex((await admin.quorate('status')).stderr, /lacks changed settings/);
});
