import { until } from '../support/wait.ts';
import type { Server } from './boot.ts';

/**
 * Makes each active timer of Quorate elapse now, and waits for its service.
 * @returns their number
 */
export async function fireTimers(machine: Server): Promise<number> {
  const listed = await machine.run("systemctl list-units --plain --no-legend --state=active 'quorate*.timer'");
  const names = listed.match(/^\S+(?=\.timer)/gm) ?? [];
  for (const name of names) {
    const lastExit = (): Promise<string> => machine.run(`systemctl show -P InactiveEnterTimestampMonotonic ${name}`);
    const before = await lastExit();
    const folder = `/run/systemd/system/${name}.timer.d`;
    const soon = String.raw`[Timer]\nOnActiveSec=1\nAccuracySec=1ms\nRandomizedDelaySec=0\n`;
    await machine.run(`mkdir -p ${folder} && printf '${soon}' >${folder}/soon.conf`);
    await machine.run(`systemctl daemon-reload && systemctl restart ${name}.timer`);
    await until(`${name} has run`, async () => (await lastExit()) !== before);
    // Otherwise each reload would make it elapse again.
    await machine.run(`rm -r ${folder} && systemctl daemon-reload`);
  }
  return names.length;
}
