// The lines that install and load a downloaded kit. Names of users and clusters need no quoting.

export interface Download {
  readonly name: string;
  /** In the home folder: people clean up Downloads, and macOS does not let scheduled jobs read there. */
  readonly folder: string;
  /** The name of the zip file without its extension, and of the folder in it. */
  readonly archive: string;
}

type Lines = Readonly<Record<'sh' | 'powershell', string>>;

export const loadLines = ({ name, folder }: Download): Lines => ({
  sh: `. ~/${folder}/load.sh`,
  powershell: `cd ~\\${folder}; Get-Content ${name}.ps1 -Raw | Invoke-Expression`,
});

/** Names the download in a setup script, so that its line does not take an earlier kit for it. */
export const markSetupScript = (script: string, { archive }: Download): string => `${script}# From ${archive}.zip\n`;

const missing = 'is missing: unpack the download there, or correct that path';

/** Each runs the setup script from the zip file, from the folder that a browser has unpacked, or from the installed kit. */
export function installLines(download: Download): Lines {
  const { folder, archive } = download;
  const sh = [
    'test -f "$1.zip" && unzip -oq "$1.zip" -d "$(dirname "$1")"',
    'for kit do grep -qs "$(basename "$1")" "$kit/.setup.sh" && exec sh "$kit/.setup.sh" "$2"; done',
    `echo "$1 ${missing}"`,
    'false',
  ];
  const powershell = [
    `$from = '~\\Downloads\\${archive}'`,
    `$to = '~\\${folder}'`,
    'if (Test-Path "$from.zip") { Expand-Archive "$from.zip" (Split-Path $from) -Force }',
    '$setup = @(Get-Content "$from\\.setup.ps1", "$to\\.setup.ps1" -Raw -Encoding UTF8 -ErrorAction Ignore) -match (Split-Path -Leaf $from)',
    `if ($setup) { Invoke-Expression $setup[0] } else { Write-Warning "$from ${missing}" }`,
  ];
  return {
    sh: `sh -c '${sh.join('; ')}' sh ~/Downloads/${archive} ~/${folder} && ${loadLines(download).sh}`,
    powershell: `& { ${powershell.join('; ')} }`,
  };
}
