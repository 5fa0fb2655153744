# Moves this client kit from the folder $from to $to, sets up its renewal, and loads and tests it. It can be repeated.
# The portal's page sets those two variables. The portal puts name, cluster, again, example and releases in front of this.
$ErrorActionPreference = 'Stop'

# The key is last, so a kit with the same key keeps its files, which a renewal may have updated.
function Move-Kit {
  $null = New-Item -ItemType Directory -Force $to
  $hasKey = Test-Path "$to\$name.key"
  $isSame = $hasKey -and (Get-Content -Raw "$to\$name.key") -ceq (Get-Content -Raw "$from\$name.key")
  if ($hasKey -and -not $isSame) {
    Copy-Item -Force "$from\renew-kit.ps1", "$from\portal.url" $to
    # Windows PowerShell would stop at a program's first line on stderr.
    & { $ErrorActionPreference = 'Continue'; $null = powershell -NoProfile -ExecutionPolicy Bypass -File "$to\renew-kit.ps1" -Retire 2>&1 }
    if ($LASTEXITCODE -ne 0) {
      Write-Warning 'copies of the earlier kit keep working and renewing, unless an administrator revokes its device'
    }
  }
  foreach ($file in Get-ChildItem -Force $from | Sort-Object { $_.Name -eq "$name.key" }) {
    if (-not $isSame -or -not (Test-Path "$to\$($file.Name)")) { $file | Copy-Item -Force -Destination $to }
  }
  Remove-Item -Recurse -Force $from
  if (Test-Path "$from.zip") { Remove-Item "$from.zip" }
}

# etcdctl reports a timeout for every cause.
function Test-Endpoint([Uri]$endpoint) {
  $socket = [Net.Sockets.Socket]::new('Stream', 'Tcp')
  try { [Net.Sockets.SocketTaskExtensions]::ConnectAsync($socket, $endpoint.DnsSafeHost, $endpoint.Port).Wait(5000) }
  catch { $false }
  finally { $socket.Dispose() }
}

# A failure is only a warning: the kit is complete, and may be meant for another network.
function Test-Kit {
  if (-not (Get-Command etcdctl -ErrorAction Ignore)) {
    return "not tested, because etcdctl is not installed; to get it: $releases"
  }
  "> $example"
  $output = @(Invoke-Expression "$example 2>&1" | ForEach-Object { "$_" })
  if ($LASTEXITCODE -eq 0) { return $output + "connected to $cluster as $name" }
  $problem = "this machine does not reach $env:ETCDCTL_ENDPOINTS; check your VPN or firewall"
  if ($env:ETCDCTL_ENDPOINTS.Split(',') | Where-Object { Test-Endpoint $_ }) {
    $problem = "$($output[-1] -replace '^Error: *'); ask the administrator to check the cluster and your access"
  }
  Write-Warning "the kit is saved, but it could not connect to ${cluster}: $problem, and run: Get-Content $to\.setup.ps1 -Raw -Encoding UTF8 | Invoke-Expression"
}

if (Test-Path "$from\$name.key") { Move-Kit }
Set-Location $to
"your key and certificate are in $PWD"
Get-Content "$name.ps1" -Raw | Invoke-Expression
# Windows PowerShell would stop at a program's first line on stderr.
$ErrorActionPreference = 'Continue'
if ($again) { "your sign-in provider allows no renewal; for a new kit, $again" }
else {
  powershell -NoProfile -ExecutionPolicy Bypass -File renew-kit.ps1 -Daily
  if (-not $?) { Write-Warning 'automatic renewal does not work yet, so the kit expires within days; README.md says how to enable it' }
}
Test-Kit
