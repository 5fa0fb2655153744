import { spawn } from 'node:child_process';
import { once } from 'node:events';
import type { ExecutionContext } from 'ava';
import { execute } from './programs.ts';
import { shell } from './shell.ts';
import { within } from './wait.ts';

let links = 0;

/** A link to another network namespace, in which `wrapper` runs the command after it. */
export async function createLink(t: ExecutionContext) {
  links += 1;
  const [near, far, device] = [`198.19.${links}.1`, `198.19.${links}.2`, `kit${links}`];
  const ip = (line: string) => execute('ip', line.split(' '));
  await ip(`link add ${device} up type veth peer name ${device}-far`);
  t.teardown(() => shell(`ip link delete ${device}`).then(() => {}));
  await ip(`address add ${near}/30 dev ${device}`);
  const script = `
    nsenter --net=/proc/${process.pid}/ns/net ip link set ${device}-far netns $$
    ip address add ${far}/30 dev ${device}-far
    ip link set ${device}-far up
    ip route add default via ${near}
    ip link set lo up
    echo ready
    exec cat`;
  // This process keeps the namespace, so that a program can be restarted in it.
  const holder = spawn('unshare', ['--net', 'sh', '-ec', script], { stdio: ['pipe', 'pipe', 'inherit'] });
  t.teardown(() => void holder.stdin.end());
  await within('the link is up', once(holder.stdout, 'data'));
  return { near, far, wrapper: ['nsenter', `--net=/proc/${holder.pid}/ns/net`] };
}
