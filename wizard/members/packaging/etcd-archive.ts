/** Whether the path of `--etcd` is a release archive rather than the binary. */
export const isEtcdArchive = (path: string): boolean => /\.(?:tar\.gz|tgz)$/.test(path);
