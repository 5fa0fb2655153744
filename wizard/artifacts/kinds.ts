import { type ArtifactHandler, type ArtifactKind, createHandler } from './artifact.js';
import { accessKind } from './kinds/access.js';
import { authorityKind } from './kinds/authority.js';
import { certificateKind, keyPairKind } from './kinds/certificate.js';
import { clientAuthorityKind } from './kinds/client-authority.js';
import { copyKind } from './kinds/copy.js';
import { crlKind, fileKind, folderKind, passwordKind, trustBundleKind } from './kinds/files.js';
import { settingsKind } from './kinds/settings.js';
import { surplusKind } from './kinds/surplus.js';

/** All kinds of artifacts, by the field `kind`. A new one is a file in kinds/ and an entry here. */
const kinds = {
  access: accessKind,
  authority: authorityKind,
  certificate: certificateKind,
  copy: copyKind,
  crl: crlKind,
  file: fileKind,
  folder: folderKind,
  password: passwordKind,
  settings: settingsKind,
  surplus: surplusKind,
  trust: trustBundleKind,
  'client-authority': clientAuthorityKind,
  'key-pair': keyPairKind,
};

export type Artifact = Parameters<(typeof kinds)[keyof typeof kinds]['title']>[0];

export const handlerOf = (artifact: Artifact): ArtifactHandler =>
  createHandler(kinds[artifact.kind] as unknown as ArtifactKind<Artifact, unknown>, artifact);

export const phaseOf = ({ kind }: Artifact): number => kinds[kind].phase;

export const artifactTitle = (artifact: Artifact): string => handlerOf(artifact).title;
