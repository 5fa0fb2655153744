// Renders the settings in a kit, and reads them as its application does.

import { parse } from 'yaml';
import * as z from 'zod';
import {
  type ApplicationConnection,
  corednsSettings,
  httpSettings,
  kubeadmConfiguration,
  kubeadmVersions,
  patroniSettings,
  traefikSettings,
} from '#templates';
import type { ApplicationName } from '../plan/applications.ts';
import { keyLayouts } from './application-prefix.ts';

const renderers: Readonly<Record<ApplicationName, typeof patroniSettings>> = {
  kubernetes: ({ endpoints, ca, certificate, key, prefix }) =>
    kubeadmConfiguration({
      apiVersion: kubeadmVersions[0],
      endpoints,
      caFile: ca,
      certFile: certificate,
      keyFile: key,
      prefix,
    }),
  patroni: patroniSettings,
  coredns: corednsSettings,
  traefik: traefikSettings,
  http: httpSettings,
};

/** Omits the application's default prefix, and has a placeholder for the password. */
export function renderApplicationSettings(application: ApplicationName, connection: ApplicationConnection): string {
  const layout = keyLayouts[application];
  const prefix = connection.prefix && layout?.requestedPrefix(connection.prefix);
  return renderers[application]({ ...connection, prefix: prefix === layout?.defaultPrefix ? undefined : prefix });
}

const shape = z.object({
  /** Paths on the application's machine. */
  ca: z.string(),
  cert: z.string(),
  key: z.string(),
  prefix: z.string().optional(),
  username: z.string().optional(),
  password: z.string().default(''),
  fallthrough: z.boolean().optional(),
});

export type ApplicationSettings = z.infer<typeof shape>;

function corefileArguments(text: string, directive: string): string[] {
  const [, line = ''] = new RegExp(`^\\s*${RegExp.escape(directive)} (.*)`, 'm').exec(text) ?? [];
  const words = line.matchAll(/"((?:\\.|[^"\\])*)"|\S+/g);
  return [...words].map(([word, quoted]) => quoted?.replaceAll('\\"', '"') ?? word);
}

const readers: Readonly<Record<ApplicationName, (text: string) => unknown>> = {
  kubernetes(text) {
    const { etcd, apiServer } = parse(text);
    const { caFile, certFile, keyFile } = etcd.external;
    const flag = apiServer?.extraArgs.find(({ name }: { name: string }) => name === 'etcd-prefix');
    return { ca: caFile, cert: certFile, key: keyFile, prefix: flag?.value };
  },
  patroni(text) {
    const { namespace, etcd3 } = parse(text);
    return { ...etcd3, ca: etcd3.cacert, prefix: namespace };
  },
  coredns(text) {
    const [cert, key, ca] = corefileArguments(text, 'tls');
    const [prefix] = corefileArguments(text, 'path');
    const [username, password] = corefileArguments(text, 'credentials');
    return { ca, cert, key, prefix, username, password, fallthrough: /^\s*fallthrough\b/m.test(text) };
  },
  traefik(text) {
    const { tls, rootKey, username, password } = parse(text).providers.etcd;
    return { ...tls, prefix: rootKey, username, password };
  },
  http: (text) => parse(text),
};

/** Undefined if they are malformed. The parser's message is dropped, because it could quote the password. */
export function parseApplicationSettings(application: ApplicationName, text: string): ApplicationSettings | undefined {
  try {
    return shape.parse(readers[application](text));
  } catch {
    return undefined;
  }
}

/** The prefix that the application requests with these settings; undefined if they are missing or malformed. */
export function prefixIn(application: ApplicationName, text = ''): string | undefined {
  const layout = keyLayouts[application];
  const settings = parseApplicationSettings(application, text);
  return settings && layout?.requestedPrefix(settings.prefix ?? layout.defaultPrefix);
}
