// The settings with which applications connect to a cluster.

import { stringify } from 'yaml';

export interface ApplicationConnection {
  /** `https://HOST:PORT` */
  readonly endpoints: readonly string[];
  /** Paths. */
  readonly ca: string;
  readonly certificate: string;
  readonly key: string;
}

const addressesOf = (endpoints: readonly string[]): string[] => endpoints.map((url) => url.replace('https://', ''));
const toYaml = (value: object): string => stringify(value, { version: '1.1', lineWidth: 0 });

/** For patroni.yml. Omits `use_proxies`, with which Patroni can't start while the first host is down. */
export const patroniSettings = ({ endpoints, ca, certificate, key }: ApplicationConnection, username: string): string =>
  toYaml({
    etcd3: {
      hosts: addressesOf(endpoints),
      protocol: 'https',
      cacert: ca,
      cert: certificate,
      key,
      username,
      password: 'PASSWORD',
    },
  });

/** For a server block of the Corefile. */
export function corednsSettings({ endpoints, ca, certificate, key }: ApplicationConnection): string {
  const files = [certificate, key, ca].map((path) => (/\s/.test(path) ? JSON.stringify(path) : path));
  return `etcd {\n  endpoint ${endpoints.join(' ')}\n  tls ${files.join(' ')}\n}\n`;
}

/** For traefik.yml. */
export const traefikSettings = ({ endpoints, ca, certificate, key }: ApplicationConnection): string =>
  toYaml({ providers: { etcd: { endpoints: addressesOf(endpoints), tls: { ca, cert: certificate, key } } } });
