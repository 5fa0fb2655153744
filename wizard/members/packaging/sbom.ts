// Software bills of materials in the format of CycloneDX 1.5. They have no time or serial number, so that builds are
// reproducible.

export interface Component {
  readonly type: 'application' | 'library';
  readonly name: string;
  readonly version: string;
  readonly purl: string;
  readonly licenses: readonly { readonly expression: string }[];
}

export interface PackageManifest {
  readonly name: string;
  readonly version: string;
  readonly license?: string;
}

export const sbomName = 'sbom.cdx.json';
export const noticesName = 'THIRD_PARTY_NOTICES.txt';

export const npmComponent = ({ name, version, license }: PackageManifest): Component => ({
  type: 'library',
  name,
  version,
  purl: `pkg:npm/${name.replace('@', '%40')}@${version}`,
  licenses: license === undefined ? [] : [{ expression: license }],
});

export const nodeComponent = (version: string): Component => ({
  type: 'application',
  name: 'node',
  version,
  purl: `pkg:generic/node@${version}`,
  licenses: [{ expression: 'MIT' }],
});

const printSbom = (sbom: object): string => `${JSON.stringify(sbom, null, 2)}\n`;

export function formatSbom(subject: PackageManifest, components: readonly Component[]): string {
  const distinct = [...new Map(components.map((each) => [each.purl, each])).values()];
  const sbom = {
    bomFormat: 'CycloneDX',
    specVersion: '1.5',
    version: 1,
    metadata: { component: { ...npmComponent(subject), type: 'application' } },
    components: distinct.sort((a, b) => (a.purl < b.purl ? -1 : 1)),
  };
  return printSbom(sbom);
}

export function omitComponent(text: string, name: string): string {
  const sbom: { readonly components: readonly Component[] } = JSON.parse(text);
  return printSbom({ ...sbom, components: sbom.components.filter((each) => each.name !== name) });
}
