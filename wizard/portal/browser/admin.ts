// Exchanges the token of an administrator's link for a session.

import { post, requireElement, showError } from './page.js';

const token = location.hash.slice(1);
history.replaceState(null, '', location.pathname);
post(location.pathname, { token }).then(() => location.replace(requireElement('main').dataset.next ?? '/'), showError);
