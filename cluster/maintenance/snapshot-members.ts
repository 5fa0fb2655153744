import { SnapshotReader } from './snapshot-reader.js';

export interface SnapshotMember {
  /** In hexadecimal. */
  readonly id: string;
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  readonly learner: boolean;
}

/**
 * The members of the cluster that a snapshot was saved from.
 * @throws {@link ClusterError} `snapshot-refused`, `snapshot-damaged`
 */
export function readSnapshotMembers(path: string): readonly SnapshotMember[] {
  const snapshot = SnapshotReader.open(path);
  try {
    return [...snapshot.file.rows('members')].map(([key, value]) => {
      const {
        name = '',
        peerURLs = [],
        clientURLs = [],
        isLearner = false,
      } = JSON.parse(Buffer.from(value).toString());
      return { id: Buffer.from(key).toString(), name, peerUrls: peerURLs, clientUrls: clientURLs, learner: isLearner };
    });
  } finally {
    snapshot.close();
  }
}
