import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

const timeoutMs = 30_000;

/**
 * Reports readiness to a unit with Type=notify (sd_notify(3)). Node.js has no Unix datagram sockets, so a child process
 * sends the message, and the unit needs NotifyAccess=all.
 */
export async function notifySystemd(signal: AbortSignal): Promise<void> {
  if (!process.env.NOTIFY_SOCKET) return;
  await promisify(execFile)('systemd-notify', ['--ready'], { signal, timeout: timeoutMs });
}
