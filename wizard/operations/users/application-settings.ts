// Reads the settings in a kit, as its application does.

import { parse } from 'yaml';
import * as z from 'zod';
import type { ApplicationName } from '../../plan/applications.js';

const shape = z.object({
  /** Paths on the application's machine. */
  ca: z.string(),
  cert: z.string(),
  key: z.string(),
  prefix: z.string().optional(),
  username: z.string().optional(),
  password: z.string().default(''),
});

export type ApplicationSettings = z.infer<typeof shape>;

function corefileArguments(text: string, directive: string): string[] {
  const [, line = ''] = new RegExp(`^\\s*${directive} (.*)`, 'm').exec(text) ?? [];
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
    return { ca, cert, key, prefix, username, password };
  },
  traefik(text) {
    const { tls, rootKey, username, password } = parse(text).providers.etcd;
    return { ...tls, prefix: rootKey, username, password };
  },
};

/** Undefined if they are malformed. The parser's message is dropped, because it could quote the password. */
export function parseApplicationSettings(application: ApplicationName, text: string): ApplicationSettings | undefined {
  try {
    return shape.parse(readers[application](text));
  } catch {
    return undefined;
  }
}
