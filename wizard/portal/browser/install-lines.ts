// The lines that install and load a downloaded kit. Names of users and clusters need no quoting.

export interface Download {
  readonly name: string;
  /**
   * The kit's folder within the home folder. Downloads won't do: people clean it up, and macOS does not let scheduled
   * jobs read it.
   */
  readonly folder: string;
  /** The name of the zip file without its extension, and of the folder in it. */
  readonly archive: string;
}

type Lines = Readonly<Record<'sh' | 'powershell', string>>;

export const loadLines = ({ name, folder }: Download): Lines => ({
  sh: `. ~/${folder}/load.sh`,
  powershell: `cd ~\\${folder}; Get-Content ${name}.ps1 -Raw | Invoke-Expression`,
});

/**
 * Writes the folders into a PowerShell script, because Invoke-Expression passes no arguments. The block keeps the
 * script's variables out of the user's session.
 */
export const withSetupFolders = (script: string, { archive, folder }: Download): string =>
  `& {\n$from = '.\\${archive}'\n$to = '~\\${folder}'\n${script}}\n`;

/**
 * The commands that install a downloaded kit. If the browser has unpacked it already, the unpacking fails, and the last
 * line still works.
 */
export function installLines(download: Download): Lines {
  const { folder, archive } = download;
  const setup = `sh ${archive}/.setup.sh ~/${folder} && ${loadLines(download).sh}`;
  return {
    sh: ['cd ~/Downloads', `unzip -oq ${archive}.zip`, setup].join('\n'),
    powershell: [
      'cd ~\\Downloads',
      `Expand-Archive ${archive}.zip . -Force`,
      `Get-Content ${archive}\\.setup.ps1 -Raw -Encoding UTF8 | Invoke-Expression`,
    ].join('\n'),
  };
}
