import { judge } from '../../judges.js';
import { followCompanyGuide } from './company-guide.js';

judge('etcdctl', 'openssl', 'curl').test("the guide to a company's CA works with the included store", (t) =>
  followCompanyGuide(t, {}),
);
