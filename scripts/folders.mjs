/** The top-level folders with source code. */
export const sourceFolders = ['pki', 'cluster', 'wizard', 'templates', 'test', 'bench', 'scripts'];
