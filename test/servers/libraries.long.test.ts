// Hosts without libatomic, like a minimal Debian. Their repository is a folder, because they have no route.

import { adminIn } from './quorate.ts';
import { bootServers, onServersWith, type Server } from './servers.ts';
import { copyInstaller, folderWithPlan, refused, stateOf } from './site.ts';

/** Moves the library into a package, in a repository that apt does not know yet. */
const removeLibrary = (host: Server): Promise<string> =>
  host.run(`set -e
    folder=$(dirname "$(realpath /usr/lib/*/libatomic.so.1)")
    mkdir -p /srv/repository /root/package/DEBIAN "/root/package$folder"
    mv "$folder"/libatomic.so.1* "/root/package$folder"
    printf 'Package: libatomic1\\nVersion: 1\\nArchitecture: all\\nMaintainer: test\\nDescription: test\\n' >/root/package/DEBIAN/control
    cd /srv/repository
    dpkg-deb --build /root/package libatomic1.deb
    { cat /root/package/DEBIAN/control; echo 'Filename: ./libatomic1.deb'; stat -c 'Size: %s' libatomic1.deb
      echo "SHA256: $(sha256sum <libatomic1.deb | cut -c -64)"; } >Packages
    rm -rf /etc/apt/sources.list /etc/apt/sources.list.d /etc/apt/apt.conf.d/*
    mkdir -p /var/lib/dpkg/info /var/lib/dpkg/updates /var/lib/apt/lists/partial /var/cache/apt/archives/partial /var/log/apt
    touch /var/lib/dpkg/status`);

const addRepository = (host: Server): Promise<string> =>
  host.run("echo 'deb [trusted=yes] file:/srv/repository ./' >/etc/apt/sources.list");

onServersWith('apt-get', 'dpkg-deb').test('libatomic is listed and installed, or its command is named', async (t) => {
  const network = await bootServers(t, 2);
  const [first, second] = network.servers;
  for (const host of network.servers) await removeLibrary(host);
  const preview = await (await adminIn(t, network)).runOk('init', second.address, '--dry-run');
  t.regex(preview, /the package libatomic1 will be installed/);
  const admin = await folderWithPlan(t, { ...network, servers: [first] }, { engine: 'included' });

  await copyInstaller(admin, first, 'install.sh');
  await t.throwsAsync(first.run('sh install.sh'), { message: /nothing was changed.*apt-get install libatomic1\n/s });
  t.regex(await admin.runOk('deploy', '--dry-run'), /1\. m1: install the package libatomic1, upload and test release/);
  const failure = /can't install libatomic1.*Unable to locate package.*a source for apt-get/s;
  t.regex(await refused(t, admin, 'deploy', '--yes'), failure);
  t.is(await first.run('ls /opt; ls /etc | grep quorate || true'), '');

  await addRepository(first);
  t.regex(await admin.runOk('deploy', '--yes'), /installed libatomic1 on the host of m1/);
  // The package does not update the loader's cache.
  await first.run('rm /etc/ld.so.cache');
  t.regex(await admin.runOk('deploy', '--dry-run'), /m1 .*: up to date/);

  const before = await stateOf(first);
  t.regex(await refused(t, admin, 'member', 'add', 'm2', second.address, '--yes'), failure);
  t.is(await stateOf(first), before);
  t.notRegex((await admin.quorate('status')).stdout, /m2/);
  await addRepository(second);
  t.regex(await admin.runOk('member', 'add', 'm2', second.address, '--yes'), /installed libatomic1 on the host of m2/);
});
