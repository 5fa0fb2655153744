// What a host needs to run a unit, or a static pod.

import { manualPath } from '../../../version.ts';
import type { HostLayout } from '../host-layout.ts';
import { below, type HostRequirement, has, not, refuseIf } from './conditions.ts';

export const minSystemdVersion = 247;

export function runRequirements({ script }: HostLayout, locatePage = manualPath): HostRequirement[] {
  if (script === 'static-pod') {
    const hint = `${locatePage('how-to/kubernetes')} shows how to run a standalone kubelet, without an API server`;
    return [
      refuseIf([not(has('kubelet'))], 'no kubelet runs there', hint),
      refuseIf(
        [has('manifest-copy')],
        'the kubelet may run {manifest-copy} instead of its manifest',
        "move it out of the kubelet's folder",
      ),
    ];
  }
  return [
    refuseIf([not(has('systemd'))], 'it has no systemd', 'use a host with systemd, or run: static-pod'),
    refuseIf(
      [below('systemd', minSystemdVersion)],
      `its systemd {systemd} is older than ${minSystemdVersion}`,
      'upgrade its operating system, or use run: static-pod',
    ),
  ];
}
