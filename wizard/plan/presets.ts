import type { PlanPermission } from './permissions.ts';

interface Preset {
  readonly summary: string;
  readonly permissions: readonly PlanPermission[];
}

/** Roles for applications with their default keys. docs/how-to/applications.md has their configuration. */
export const rolePresets: Readonly<Record<string, Preset>> = {
  'read-only': { summary: 'reads every key', permissions: [{ access: 'read', prefix: '' }] },
  patroni: {
    summary: 'Patroni, with the namespace /service/',
    permissions: [{ access: 'readwrite', prefix: '/service/' }],
  },
  coredns: {
    summary: "CoreDNS's etcd plugin, with the path /skydns",
    permissions: [{ access: 'read', prefix: '/skydns/' }],
  },
  // Traefik lists and watches its root key without a slash.
  traefik: {
    summary: "Traefik's etcd provider, with the root key traefik",
    permissions: [{ access: 'read', prefix: 'traefik' }],
  },
};
