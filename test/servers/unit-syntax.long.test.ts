// biome-ignore-all lint/suspicious/noTemplateCurlyInString: variables of systemd
import { join } from 'node:path';
import { quoteShellIfNeeded } from '#templates';
import { SourceFiles } from '../../wizard/doctor/settings/sources/files.ts';
import { findLaunchesInFile } from '../../wizard/doctor/settings/sources/read.ts';
import { temporaryFolder } from '../support/folders.ts';
import { writeFiles } from '../wizard/doctor/settings/examine.ts';
import { bootServers, onServers } from './servers.ts';

const files = {
  'etc/systemd/system/store.service': `[Service]
Type=oneshot
Environment=ETCD_A=1 "ETCD_B=two words" ETCD_C="in the middle" ETCD_OLD=unit
Environment='ETCD_ARGS=--x "y z"'
EnvironmentFile=/etc/%p.env
ExecStart=/bin/false
`,
  'etc/systemd/system/store.service.d/20.conf': `[Service]\nExecStart=\nExecStart=-/opt/etcd --a=\${ETCD_B} $ETCD_ARGS --b=$ETCD_A \\\n# a comment \\\n  $UNSET \${UNSET} "--c=\\"q\\" %n" 100%% $$X\n`,
  'usr/lib/systemd/system/store.service.d/10.conf': '[Service]\nEnvironment=ETCD_D=earlier\n',
  'usr/lib/systemd/system/store.service.d/20.conf': '[Service]\nEnvironment=ETCD_HIDDEN=1\n',
  'etc/store.env': String.raw`; a comment
ETCD_OLD=file
  ETCD_E = spaced
ETCD_F=value # no comment
ETCD_G="quoted \" \$ \x" # text
ETCD_H='two
lines'
ETCD_I=one\
two
export ETCD_J=skipped
ETCD_K=$ETCD_A
`,
  'opt/etcd':
    '#!/usr/bin/python3\nimport json, os, sys\njson.dump([sys.argv[1:], dict(os.environ)], open("/run/seen", "w"))\n',
};

const ofEtcd = (variables: Iterable<[string, string]>) =>
  Object.fromEntries([...variables].filter(([name]) => name.startsWith('ETCD_')));

onServers.test('doctor finds the arguments and variables that systemd passes', async (t) => {
  const [host] = (await bootServers(t, 1)).servers;
  for (const [path, text] of Object.entries(files))
    await host.run(`printf %s ${quoteShellIfNeeded(text)} | install -D -m 755 /dev/stdin /${path}`);
  const [args, environment] = JSON.parse(
    await host.run('systemctl daemon-reload && systemctl start store && cat /run/seen'),
  );

  const folder = temporaryFolder(t);
  writeFiles(folder, files);
  const sources = await SourceFiles.open([join(folder, 'etc/systemd/system/store.service')]);
  const unit = sources.next();
  const [launch] = unit === undefined ? [] : await findLaunchesInFile(unit, sources);
  t.deepEqual(ofEtcd(launch?.environment ?? []), ofEtcd(Object.entries(environment)));
  t.deepEqual(launch?.args, args);
});
