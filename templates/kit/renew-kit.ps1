# Renews this client kit on Windows: its certificate, the CA certificates, the endpoints and the portal's address.
# If the cluster moves to another key type, it also replaces the key.
# Needs curl.exe and .NET Framework 4.7, which Windows has since version 10 1803.
#
#   -Daily            also renew automatically from now on, with a scheduled task
#   -Stop             stop renewing automatically
#   -Reload COMMAND   run COMMAND with cmd.exe after this and every later renewal
#   -Portal ADDRESS   the portal has moved to this address
param([switch]$Daily, [switch]$Stop, [switch]$IfDue, [switch]$Retire, [string]$Reload, [string]$Portal)
$ErrorActionPreference = 'Stop'
# One line instead of PowerShell's report with the source code.
trap { [Console]::Error.WriteLine("error: $($_.Exception.Message)"); exit 1 }
Set-Location -LiteralPath $PSScriptRoot
[Environment]::CurrentDirectory = $PSScriptRoot
$utf8 = New-Object Text.UTF8Encoding $false
$sha256 = [Security.Cryptography.HashAlgorithmName]::SHA256
$name = @(Get-ChildItem -Filter *.env)[0].BaseName
$folderHash = [Security.Cryptography.SHA256]::Create().ComputeHash($utf8.GetBytes($PSScriptRoot))
$task = 'quorate-renew-' + [BitConverter]::ToUInt32($folderHash, 0)

function Read-Pem($path) {
  [Convert]::FromBase64String([regex]::Match([IO.File]::ReadAllText($path), '-----BEGIN [^-]+-----([^-]+)').Groups[1].Value)
}

function ConvertTo-Bytes($hex) { [byte[]]($hex -split '(..)' -ne '' | ForEach-Object { [Convert]::ToByte($_, 16) }) }

# .NET Framework can't export keys in DER. These are the fixed parts around their numbers: RFC 5480, RFC 5915.
$curves = @{
  'ecdsa-p256' = @{
    Curve = [Security.Cryptography.ECCurve+NamedCurves]::nistP256; Size = 32
    Public = '3059301306072a8648ce3d020106082a8648ce3d03010703420004'
    Private = '308187020100301306072a8648ce3d020106082a8648ce3d030107046d306b0201010420'; Point = 'a14403420004'
  }
  'ecdsa-p384' = @{
    Curve = [Security.Cryptography.ECCurve+NamedCurves]::nistP384; Size = 48
    Public = '3076301006072a8648ce3d020106052b8104002203620004'
    Private = '3081b6020100301006072a8648ce3d020106052b8104002204819e30819b0201010430'; Point = 'a16403620004'
  }
}

# $public ends with the two coordinates of a point. With its header, one on P-256 has at most 91 bytes.
function Get-Curve([byte[]]$public) { if ($public.Length -le 91) { $curves['ecdsa-p256'] } else { $curves['ecdsa-p384'] } }

function New-Key([byte[]]$public, [byte[]]$secret) {
  $curve = Get-Curve $public
  $point = New-Object Security.Cryptography.ECPoint
  $point.X = $public[(-2 * $curve.Size)..(-1 - $curve.Size)]
  $point.Y = $public[(-$curve.Size)..-1]
  $parameters = New-Object Security.Cryptography.ECParameters
  $parameters.Curve = $curve.Curve
  $parameters.Q = $point
  if ($secret) { $parameters.D = $secret }
  [Security.Cryptography.ECDsa]::Create($parameters)
}

# In PKCS #8, the secret number follows these bytes and its size.
function Read-PrivateKey {
  $der = Read-Pem "$name.key"
  $public = [Security.Cryptography.X509Certificates.X509Certificate2]::new([byte[]](Read-Pem "$name.crt")).GetPublicKey()
  $size = (Get-Curve $public).Size
  $start = [BitConverter]::ToString($der).IndexOf('02-01-01-04-' + $size.ToString('X2')) / 3 + 5
  New-Key $public $der[$start..($start + $size - 1)]
}

function Test-Address($address) { $address -cmatch '^https://[\w.:\[\]/-]+(#[\w-]{43})?\z' }

# TLS need not be verified, since the portal signs its response.
function Invoke-Portal($path, $fields) {
  $curl = @(Get-Command curl -CommandType Application -ErrorAction Ignore)[0].Source
  if (-not $curl) { throw 'this machine lacks curl; install that, and try again' }
  $form = ($fields.GetEnumerator() | ForEach-Object { $_.Key + '=' + [Uri]::EscapeDataString($_.Value) }) -join '&'
  $lines = @(& $curl -gsk --max-time 60 --max-filesize 1000000 -d "$form&" -w '\n%{http_code}' "$url$path")
  if ($LASTEXITCODE -ne 0) { throw "the portal $url does not respond (curl's exit code is $LASTEXITCODE); check your VPN or firewall, or ask the administrator whether it is running" }
  $body = @($lines | Select-Object -SkipLast 1 | Where-Object { $_ })
  if ($lines[-1] -ne '200') { throw "the portal did not renew the certificate: $($body -replace '\p{C}')" }
  $body
}

# Signs $purpose, a nonce of the portal and $terms with the kit's key, and sends that with $fields.
function Send-Signed($path, $purpose, $terms, $fields) {
  $fields.nonce = "$(Invoke-Portal '/renew/nonce' @{})" -replace '[^0-9a-f.]'
  $signature = (Read-PrivateKey).SignData($utf8.GetBytes("$purpose $($fields.nonce) $terms".TrimEnd()), $sha256)
  $fields.signature = [Convert]::ToBase64String($signature)
  $fields.certificate = [IO.File]::ReadAllText("$name.crt")
  Invoke-Portal $path $fields
}

# $newKey, if given, is a new public key to certify.
function Get-Update($newKey) {
  $challenge = [Guid]::NewGuid().ToString('N')
  $fields = @{ challenge = $challenge }
  if ($newKey) { $fields.newKey = $newKey }
  $lines = @(Send-Signed '/renew/kit/signed' 'quorate-renewal' "$challenge $newKey" $fields)
  $signed = @($lines | Select-Object -SkipLast 1)
  $portalSignature = [Convert]::FromBase64String($lines[-1].Split(' ')[-1])
  $update = @{}
  if ((New-Key (Read-Pem 'portal.pub')).VerifyData($utf8.GetBytes(($signed -join "`n") + "`n"), $portalSignature, $sha256)) {
    foreach ($line in $signed) { $field, $value = $line.Split(' '); $update[$field] = $utf8.GetString([Convert]::FromBase64String($value)) }
  }
  if ($update.challenge -cne $challenge) { throw "the response from $url is not signed by this kit's portal; nothing was changed" }
  $update
}

# Returns the README with the present permissions and test command.
# Users paste its commands, so a command that could do more than list keys is not accepted.
function Get-Readme($text, $update) {
  $check = 'etcdctl endpoint health'
  if ($update.test -cmatch '^etcdctl get --keys-only( --limit=5 --prefix)? [A-Za-z0-9_/][A-Za-z0-9_/.-]*\z') { $check = $update.test }
  $lines = @($update.access -split "`n" -replace '\p{Cc}' | Where-Object { $_ })
  if (-not $lines) { $lines = @('no permissions') }
  $text = $text -creplace '(?m)(?<=^ {4}.*)etcdctl (get --keys-only [^\r\n]*|endpoint health)', $check
  $text -creplace '(?m)(?<=^Your access, which each renewal updates:)(\s*\n- [^\r\n]*)*', ("`n`n- " + ($lines -join "`n- ")).Replace('$', '$$')
}

# All files are prepared first, and the certificate is replaced last: a renewal that was interrupted is still due.
function Install-Update($update) {
  if ($update.endpoints -cnotmatch '^[\w.:\[\]/,-]+\z' -or -not (Test-Address $update.portal)) { throw 'the portal sent invalid addresses' }
  $files = [ordered]@{ 'ca.crt' = $update.ca; 'portal.url' = "$($update.portal)`n" }
  foreach ($file in "$name.env", "$name.ps1", 'README.md' | Where-Object { Test-Path -LiteralPath $_ }) {
    $pattern = '(?m)(?<=^ *(export ETCDCTL_ENDPOINTS=|\$env:ETCDCTL_ENDPOINTS = ))\S+(?=\r?$)'
    $files[$file] = [IO.File]::ReadAllText($file) -replace $pattern, "'$($update.endpoints)'"
  }
  if ($files.Contains('README.md')) { $files['README.md'] = Get-Readme $files['README.md'] $update }
  $files["$name.crt"] = $update.certificate
  foreach ($file in $files.Keys) { [IO.File]::WriteAllText("$file.new", $files[$file], $utf8) }
  foreach ($file in $files.Keys) { [IO.File]::Replace("$file.new", $file, [NullString]::Value) }
}

# Also completes a replacement that was interrupted. Once the next certificate exists, the other two files are complete.
function Complete-KeyReplacement {
  if (-not (Test-Path -LiteralPath "$name.crt.next")) { return }
  foreach ($file in "$name.key", 'portal.pub', "$name.crt" | Where-Object { Test-Path -LiteralPath "$_.next" }) {
    [IO.File]::Replace("$file.next", $file, [NullString]::Value)
  }
}

# Replaces the key by one of this type, together with its certificate and the portal's signing key.
function Update-Key($type) {
  $curve = $curves[$type]
  $key = [Security.Cryptography.ECDsa]::Create($curve.Curve).ExportParameters($true)
  $point = $key.Q.X + $key.Q.Y
  $moved = Get-Update ([Convert]::ToBase64String((ConvertTo-Bytes $curve.Public) + $point))
  if (-not $moved.newPortalKey) { throw 'the portal did not certify the new key; the kit keeps its present one' }
  $der = (ConvertTo-Bytes $curve.Private) + $key.D + (ConvertTo-Bytes $curve.Point) + $point
  $lines = [Convert]::ToBase64String($der) -replace '.{64}(?=.)', "`$0`n"
  $files = [ordered]@{
    "$name.key" = "-----BEGIN PRIVATE KEY-----`n$lines`n-----END PRIVATE KEY-----`n"
    'portal.pub' = $moved.newPortalKey
    "$name.crt" = $moved.certificate
  }
  foreach ($file in $files.Keys) {
    # The copy has the permissions of the present file.
    [IO.File]::Copy($file, "$file.new", $true)
    [IO.File]::WriteAllText("$file.new", $files[$file], $utf8)
    [IO.File]::Delete("$file.next")
    [IO.File]::Move("$file.new", "$file.next")
  }
  Complete-KeyReplacement
  "replaced $name.key by a key of the type $type"
}

# It runs every hour and renews once a day, so that a machine that was off or offline catches up soon.
function Register-Task($logonType) {
  $arguments = "-NoProfile -WindowStyle Hidden -ExecutionPolicy Bypass -File `"$PSCommandPath`" -IfDue"
  $definition = @{
    Action = New-ScheduledTaskAction -Execute powershell.exe -Argument $arguments
    Trigger = New-ScheduledTaskTrigger -Once -At (Get-Date) -RepetitionInterval (New-TimeSpan -Hours 1)
    Settings = New-ScheduledTaskSettingsSet -StartWhenAvailable -AllowStartIfOnBatteries -ExecutionTimeLimit (New-TimeSpan -Minutes 30)
    Principal = New-ScheduledTaskPrincipal -UserId "$([Environment]::UserDomainName)\$([Environment]::UserName)" -LogonType $logonType
  }
  $null = Register-ScheduledTask -TaskName $task @definition -Force -ErrorAction Stop
}

# The marker makes a renewal due, and only a complete one deletes it.
function Confirm-FirstRun {
  [IO.File]::WriteAllText('.reload-due', '')
  Start-ScheduledTask -TaskName $task -ErrorAction Stop
  foreach ($second in 1..130) {
    if (-not (Test-Path .reload-due)) { return }
    Start-Sleep -Seconds 1
  }
  throw "the scheduled task did not renew this kit; see Get-ScheduledTaskInfo $task"
}

# S4U runs while the user is logged off, without a stored password. Not every account may use it.
function Install-Task {
  try {
    Register-Task S4U
    Confirm-FirstRun
    "the scheduled task $task renews this kit from now on, also after a logoff or reboot"
  } catch {
    $reason = $_.Exception.Message
    Register-Task Interactive
    Confirm-FirstRun
    Write-Warning "$task renews this kit only while you are logged on ($reason). For a service, give its account the right 'Log on as a batch job', and run this again in an elevated PowerShell of that account."
  }
}

if ($Stop) { Unregister-ScheduledTask -TaskName $task -Confirm:$false; exit }
$isRecent = [IO.File]::GetLastWriteTimeUtc("$name.crt") -gt [DateTime]::UtcNow.AddHours(-20)
if ($IfDue -and $isRecent -and -not (Test-Path .reload-due)) { exit }
if ($Reload) { [IO.File]::WriteAllText('on-renew.cmd', "$Reload`r`n", $utf8) }
if (-not $Portal) { $Portal = [IO.File]::ReadAllText('portal.url').Trim() }
if (-not (Test-Address $Portal)) { throw "the portal's address is invalid; it begins with https://" }
$url = $Portal.Split('#')[0].TrimEnd('/')
Complete-KeyReplacement
# For .setup.ps1, before it replaces this kit.
if ($Retire) { $null = Send-Signed '/renew/retire' 'quorate-retirement' '' @{}; exit }
$update = Get-Update
Install-Update $update
if ($update.newKeyType -and $curves[$update.newKeyType]) { Update-Key $update.newKeyType }
"renewed $name.crt"
foreach ($line in $update.access -split "`n" | Where-Object { $_ }) { [Console]::Error.WriteLine("  $line") }
if (Test-Path on-renew.cmd) {
  [IO.File]::WriteAllText('.reload-due', '')
  & cmd.exe /d /c .\on-renew.cmd
  if ($LASTEXITCODE -ne 0) { throw 'the reload command in on-renew.cmd failed' }
}
[IO.File]::Delete('.reload-due')
if ($Daily) { Install-Task }
