// The applications whose settings a client kit can have.

import type { Plan, User } from './plan.ts';
import { applicationNames } from './values.ts';

export { applicationNames };
export type ApplicationName = (typeof applicationNames)[number];

export interface Application {
  readonly title: string;
  readonly user: string;
  /** Set if the application uses the JSON gateway, which takes a password and a certificate without a common name. */
  readonly usesGateway?: true;
  /** `file` is the name of the settings in the kit, and `target` the configuration that they belong in. */
  readonly file: string;
  readonly target: string;
  /** The system account that usually runs the application. */
  readonly account: string;
  readonly note?: string;
}

/** The common name that kubeadm gives the API server's certificate. */
export const apiServerUser = 'kube-apiserver-etcd-client';

export const applications: Readonly<Record<ApplicationName, Application>> = {
  kubernetes: {
    title: 'Kubernetes',
    user: apiServerUser,
    file: 'kubeadm-etcd.yaml',
    target: 'kubeadm.yaml',
    account: 'root',
    note: 'Without kubeadm, give these values to kube-apiserver as --etcd-servers, --etcd-cafile, --etcd-certfile and --etcd-keyfile, with any extraArgs.',
  },
  patroni: {
    title: 'Patroni',
    user: 'patroni',
    usesGateway: true,
    file: 'patroni-etcd.yml',
    target: 'patroni.yml',
    account: 'postgres',
    note: 'All nodes of a Patroni cluster need the same namespace. If patroni.yml has one already, compare it first: a node with another namespace can become a second primary.',
  },
  coredns: {
    title: 'CoreDNS',
    user: 'coredns',
    file: 'coredns-etcd.conf',
    target: 'a server block of the Corefile',
    account: 'coredns',
  },
  traefik: {
    title: 'Traefik',
    user: 'traefik',
    file: 'traefik-etcd.yml',
    target: 'traefik.yml',
    account: 'traefik',
    note: 'If traefik.yml has the section "providers" already, add "etcd" to that section.',
  },
  http: {
    title: 'HTTP client',
    user: 'http',
    usesGateway: true,
    file: 'http-etcd.yml',
    target: 'its configuration',
    account: 'root',
    note: 'Each client has its own names for these settings.',
  },
};

/** The application's name as it is written within a sentence. */
export const programName = (name: ApplicationName): string =>
  name === 'http' ? 'your HTTP client' : applications[name].title;

/** The applications whose keys are known, and which therefore have usual permissions. */
export const knownApplications = applicationNames.filter((name) => name !== 'http');

export type ApplicationUser = User & { readonly application: ApplicationName };

export const hasApplication = (user: User): user is ApplicationUser => user.application !== undefined;

export const applicationUsersOf = ({ access }: Plan): readonly ApplicationUser[] => access.users.filter(hasApplication);

export const isGatewayUser = (user: User): user is ApplicationUser =>
  hasApplication(user) && applications[user.application].usesGateway === true;

/**
 * Returns the first application that has a user in the plan. If no user has the field `application`, a user with an
 * application's usual name counts.
 */
export const applicationOf = ({ access }: Plan): ApplicationName | undefined =>
  access.users.find(hasApplication)?.application ??
  knownApplications.find((name) => {
    const { user, usesGateway } = applications[name];
    return access.users.some((each) => each.name === user && each.key === undefined && (each.password || !usesGateway));
  });
