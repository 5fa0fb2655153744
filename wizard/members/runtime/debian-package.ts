// Debian's and Ubuntu's etcd-server package uses the same data folder and user as a member, and deletes both when the
// package is purged.

/** The package's script that deletes them. It remains on the host after `apt-get remove`. */
export const purgeScript = '/var/lib/dpkg/info/etcd-server.postrm';

export const isDeletedByPurge = (folder: string): boolean => `${folder}/`.startsWith('/var/lib/etcd/');

export const describePurge = (loss: string): string => `purging the host's package etcd-server would delete ${loss}`;

export const purgeHint = 'never purge it while the member is installed';
