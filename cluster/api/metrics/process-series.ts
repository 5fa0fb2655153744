import { readdirSync, readFileSync } from 'node:fs';
import { processLimit } from '../../process-limits.ts';
import { counter, gauge, type Series } from './series.ts';

/**
 * process_* and os_fd_*, as in Prometheus's client libraries. Values from Linux's /proc are omitted on other systems.
 */
export function processSeries(): readonly Series[] {
  const everywhere = [
    counter('process_cpu_seconds_total', () => {
      const { user, system } = process.cpuUsage();
      return (user + system) / 1e6;
    }),
    gauge('process_resident_memory_bytes', () => process.memoryUsage.rss()),
    gauge('process_start_time_seconds', () => startSeconds),
  ];
  if (process.platform !== 'linux') return everywhere;
  return [
    ...everywhere,
    gauge('process_virtual_memory_bytes', virtualBytes),
    gauge('process_virtual_memory_max_bytes', maxVirtualBytes),
    gauge('process_open_fds', openFiles),
    gauge('process_max_fds', maxFiles),
    gauge('os_fd_used', openFiles),
    gauge('os_fd_limit', maxFiles),
    counter('process_network_receive_bytes_total', () => networkBytes('InOctets')),
    counter('process_network_transmit_bytes_total', () => networkBytes('OutOctets')),
  ];
}

const startSeconds = Math.round(Date.now() / 1000 - process.uptime());

const virtualBytes = (): number =>
  Number(/^VmSize:\s+(\d+) kB$/m.exec(readFileSync('/proc/self/status', 'utf8'))?.[1]) * 1024;
/** Go reports an unlimited value as its largest number. */
const maxVirtualBytes = (): number => processLimit('Max address space') ?? 2 ** 64;
/** The traffic of all processes in this network namespace, because the kernel has no counters per process. */
function networkBytes(field: 'InOctets' | 'OutOctets'): number {
  const [names = [], values = []] = readFileSync('/proc/self/net/netstat', 'utf8')
    .split('\n')
    .filter((line) => line.startsWith('IpExt:'))
    .map((line) => line.split(' '));
  return Number(values[names.indexOf(field)] ?? 0);
}
const openFiles = (): number => readdirSync('/proc/self/fd').length;
const maxFiles = (): number => processLimit('Max open files') ?? 0;
