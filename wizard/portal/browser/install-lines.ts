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

/**
 * The test runs only after the kit was loaded, because the shell may have another cluster's settings.
 * Renewal is set up even if etcdctl is missing.
 */
export function installLines({ cluster, name, folder, zip, example }: Download): Record<'sh' | 'powershell', string> {
  const success = `'connected to ${cluster} as ${name}'`;
  return {
    sh: [
      `unzip -oq ~/Downloads/${zip} -d ~ &&`,
      `  rm ~/Downloads/${zip} &&`,
      `  cd ~/${folder} && . ./${name}.env &&`,
      `  ${example} &&`,
      `  echo ${success}`,
      `sh ~/${folder}/renew.sh --daily`,
    ].join('\n'),
    powershell: [
      "& { $ErrorActionPreference = 'Stop'",
      `  Expand-Archive ~\\Downloads\\${zip} ~ -Force -ErrorAction Stop`,
      `  Remove-Item ~\\Downloads\\${zip}`,
      `  cd ~\\${folder}; Get-Content ${name}.ps1 -Raw | Invoke-Expression`,
      `  ${example}`,
      `  if ($?) { ${success} } }`,
      `powershell -ExecutionPolicy Bypass -File "$HOME\\${folder}\\renew-kit.ps1" -Daily`,
    ].join('\n'),
  };
}
