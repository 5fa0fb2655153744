// The applications that the wizard sets up a cluster for.

import { type Plan, rootUserAndRole } from './plan.js';
import { rolePresets } from './presets.js';

export const applicationNames = ['kubernetes', 'patroni', 'coredns', 'traefik'] as const;
export type ApplicationName = (typeof applicationNames)[number];

export interface Application {
  readonly title: string;
  readonly user: string;
  /** It uses the JSON gateway, which takes a password and a certificate without a common name. */
  readonly usesGateway?: true;
}

/** The common name that kubeadm gives the API server's certificate. */
export const apiServerUser = 'kube-apiserver-etcd-client';

export const applications: Readonly<Record<ApplicationName, Application>> = {
  kubernetes: { title: 'Kubernetes', user: apiServerUser },
  patroni: { title: 'Patroni', user: 'patroni', usesGateway: true },
  coredns: { title: 'CoreDNS', user: 'coredns' },
  traefik: { title: 'Traefik', user: 'traefik' },
};

/** Its user, with the role of its preset. The API server is root, as with `quorate kubeadm`. */
export function applicationAccess(name: ApplicationName): Plan['access'] {
  const { user, usesGateway = false } = applications[name];
  const preset = rolePresets[name];
  return {
    roles: preset === undefined ? [] : [{ name, permissions: preset.permissions }],
    users: [{ name: user, roles: [preset === undefined ? rootUserAndRole : name], password: usesGateway }],
  };
}

/** The application whose user is in the plan. */
export const applicationOf = ({ access }: Plan): ApplicationName | undefined =>
  applicationNames.find((name) => {
    const { user, usesGateway } = applications[name];
    return access.users.some((each) => each.name === user && each.key === undefined && (each.password || !usesGateway));
  });
