// Converts a certificate with its key and chain to the files of an export format. Pure.

import { type Bundle, createPkcs12, createTruststore, pemOf, trustAnchorsOf } from '#pki';
import { tlsSecret } from '#templates';
import { WizardError } from '../../util/errors/errors.ts';

export const exportFormats = ['pem', 'fullchain', 'combined', 'pkcs12', 'truststore', 'k8s-secret', 'kubeadm'] as const;
export type ExportFormat = (typeof exportFormats)[number];

/** A file, with its path relative to the output folder. */
export interface ExportedFile {
  readonly name: string;
  readonly content: string | Uint8Array;
  /** Whether it contains a private key. */
  readonly secret: boolean;
}

/** Whether the format has several files. */
export const isFolderFormat = (format: ExportFormat): boolean => format === 'pem' || format === 'kubeadm';

/** The certificates that a server presents: the leaf and its intermediates, without the root (RFC 8446 4.4.2). */
const fullchain = ({ leaf, intermediates }: Bundle): string => pemOf([leaf, ...intermediates]);

/** Key, certificate, intermediates and CA in separate files, as for etcd's flags. */
export function pemFiles(bundle: Bundle, name: string): ExportedFile[] {
  const { leaf, intermediates, trusted, keyPem } = bundle;
  return [
    ...(keyPem === undefined ? [] : [{ name: `${name}.key`, content: keyPem, secret: true }]),
    { name: `${name}.crt`, content: pemOf([leaf]), secret: false },
    ...(intermediates.length === 0
      ? []
      : [{ name: `${name}.chain.crt`, content: pemOf(intermediates), secret: false }]),
    { name: 'ca.crt', content: pemOf(trusted), secret: false },
  ];
}

export const fullchainFile = (bundle: Bundle, name: string): ExportedFile => ({
  name: `${name}.fullchain.crt`,
  content: fullchain(bundle),
  secret: false,
});

/**
 * Key, certificate and intermediates in one file.
 * @throws {@link WizardError} `key-elsewhere`
 */
export const combinedFile = (bundle: Bundle, name: string): ExportedFile => ({
  name: `${name}.pem`,
  content: withKey(bundle, 'combined').keyPem + fullchain(bundle),
  secret: true,
});

/**
 * Asks for the password after checking that there is a key.
 * @throws {@link WizardError} `key-elsewhere`
 */
export async function pkcs12File(
  bundle: Bundle,
  name: string,
  isLegacy: boolean,
  ask: () => Promise<string>,
): Promise<ExportedFile> {
  const complete = withKey(bundle, 'pkcs12');
  const content = await createPkcs12({ bundle: complete, name, password: await ask(), isLegacy });
  return { name: `${name}.p12`, content, secret: true };
}

export interface KubernetesSecretOptions {
  readonly name: string;
  readonly namespace: string | undefined;
  readonly opaque: boolean;
}

/** @throws {@link WizardError} `key-elsewhere`, TemplateError */
export function kubernetesSecretFile(
  bundle: Bundle,
  name: string,
  { name: secretName, namespace, opaque }: KubernetesSecretOptions,
  extra: Readonly<Record<string, string>> = {},
): ExportedFile {
  const { trusted, keyPem } = opaque ? bundle : withKey(bundle, 'k8s-secret');
  const content = tlsSecret({
    name: secretName,
    type: opaque ? 'Opaque' : 'kubernetes.io/tls',
    certificatePem: fullchain(bundle),
    caPem: pemOf(trusted),
    extra,
    ...(namespace === undefined ? {} : { namespace }),
    ...(keyPem === undefined ? {} : { keyPem }),
  });
  return { name: `${name}.secret.yaml`, content, secret: keyPem !== undefined || 'password' in extra };
}

/** Where kubeadm expects the certificates, relative to /etc/kubernetes/pki. */
const kubeadmPaths = {
  server: 'etcd/server',
  peer: 'etcd/peer',
  'healthcheck-client': 'etcd/healthcheck-client',
  'apiserver-etcd-client': 'apiserver-etcd-client',
} as const;
export type KubeadmUse = keyof typeof kubeadmPaths;

/**
 * @param trusted - The CAs that the member trusts.
 * @throws {@link WizardError} `key-elsewhere`
 */
export function kubeadmFiles(
  bundles: Readonly<Record<KubeadmUse, Bundle>>,
  trusted: Bundle['trusted'],
): ExportedFile[] {
  const uses = Object.keys(kubeadmPaths) as KubeadmUse[];
  return [
    { name: 'etcd/ca.crt', content: pemOf(trusted), secret: false },
    ...uses.flatMap((use) => [
      { name: `${kubeadmPaths[use]}.key`, content: withKey(bundles[use], 'kubeadm').keyPem, secret: true },
      { name: `${kubeadmPaths[use]}.crt`, content: fullchain(bundles[use]), secret: false },
    ]),
  ];
}

function withKey(bundle: Bundle, format: ExportFormat): Bundle & { readonly keyPem: string } {
  const { keyPem } = bundle;
  if (keyPem !== undefined) return { ...bundle, keyPem };
  const hint = 'name the key with --key FILE, or use --format pem or fullchain, which need none';
  const what = `--format ${format} needs the private key of ${bundle.leaf.commonName}, which is not next to the certificate`;
  throw new WizardError('key-elsewhere', what, { hint });
}

// Exports CA certificates, which clients need to trust a cluster. Never exports a key.

/** A PKCS#12 trust store, for Java and other programs that don't read PEM. */
export async function truststoreFile(bundle: Bundle, ask: () => Promise<string>): Promise<ExportedFile> {
  const content = await createTruststore({ certificates: trustAnchorsOf(bundle), password: await ask() });
  return { name: 'ca.p12', content, secret: false };
}

/** A CA certificate in any format. */
export async function trustBundleFile(
  bundle: Bundle,
  format: ExportFormat,
  names: KubernetesSecretOptions | undefined,
  ask: () => Promise<string>,
): Promise<ExportedFile> {
  if (format === 'pkcs12') return truststoreFile(bundle, ask);
  const caPem = pemOf(trustAnchorsOf(bundle));
  if (names === undefined) return { name: 'ca.crt', content: caPem, secret: false };
  const { name, namespace } = names;
  const content = tlsSecret({ name, type: 'Opaque', caPem, ...(namespace === undefined ? {} : { namespace }) });
  return { name: 'ca.secret.yaml', content, secret: false };
}
