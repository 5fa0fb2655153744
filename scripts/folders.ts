/** The top-level folders whose code users get. */
export const productFolders = ['pki', 'cluster', 'wizard', 'templates'];

/** The top-level folders with source code. */
export const sourceFolders = [...productFolders, 'test', 'bench', 'scripts'];
