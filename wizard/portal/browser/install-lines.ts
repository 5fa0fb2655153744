// The commands that install a downloaded kit. Names of users and clusters need no quoting.

export interface Download {
  readonly cluster: string;
  readonly name: string;
  /** In the home folder: people clean up Downloads, and macOS does not let scheduled jobs read there. */
  readonly folder: string;
  readonly zip: string;
  /** The etcdctl command that tests the kit. */
  readonly example: string;
}

/** The line that the page shows, for each shell. */
export const installLines = ({ folder, zip }: Download): Record<'sh' | 'powershell', string> => ({
  sh: `unzip -oq ~/Downloads/${zip} -d ~ && . ~/${folder}/.setup.sh`,
  powershell: `Expand-Archive ~\\Downloads\\${zip} ~ -Force -ErrorAction Stop; Get-Content ~\\${folder}\\.setup.ps1 -Raw | Invoke-Expression`,
});

/**
 * The files that those lines run. The test runs only after the kit was loaded, because the shell may have another
 * cluster's settings. Renewal is set up even if etcdctl is missing.
 */
export function setupScripts({ cluster, name, folder, zip, example }: Download): Record<string, string> {
  const success = `'connected to ${cluster} as ${name}'`;
  const purpose = '# Deletes the download, loads and tests this kit, and sets up its renewal.';
  return {
    '.setup.sh': `${purpose}
rm -f ~/Downloads/${zip}
cd ~/${folder} && . ./${name}.env && ${example} && echo ${success}
sh ~/${folder}/renew.sh --daily
`,
    '.setup.ps1': `${purpose}
& { $ErrorActionPreference = 'Stop'
  Remove-Item ~\\Downloads\\${zip}
  cd ~\\${folder}; Get-Content ${name}.ps1 -Raw | Invoke-Expression
  ${example}
  if ($?) { ${success} } }
powershell -ExecutionPolicy Bypass -File "$HOME\\${folder}\\renew-kit.ps1" -Daily
`,
  };
}
