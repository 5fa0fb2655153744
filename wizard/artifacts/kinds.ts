import { type ArtifactHandler, type ArtifactKind, createHandler } from './artifact.ts';
import { accessKind } from './kinds/access.ts';
import { authorityKind } from './kinds/authority.ts';
import { certificateKind, keyPairKind } from './kinds/certificate.ts';
import { clientAuthorityKind } from './kinds/client-authority.ts';
import { copyKind } from './kinds/copy.ts';
import { crlKind, fileKind, folderKind, passwordKind, trustBundleKind } from './kinds/files.ts';
import { settingsKind } from './kinds/settings.ts';
import { surplusKind } from './kinds/surplus.ts';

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
