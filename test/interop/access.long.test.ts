import { requires } from '../support/required-tools.ts';
import { Comparison } from './comparison.ts';

// Three members of each engine: users, roles, and what they may do.

const comparison = new Comparison(requires('etcd', 'etcdctl'), 3);

for (const story of ['members-of-three', 'permissions', 'sign-in', 'users-and-roles', 'maintenance', 'auth-off']) {
  comparison.story(story);
}
