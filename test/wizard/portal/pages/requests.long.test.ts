// Each request of the portal's pages, in Chromium. The portal gets it twice at once, and both responses are lost. The
// user then tries again: the portal gets that request twice too, and the browser gets the later response.

import test from 'ava';
import { exchangePath } from '../../../../wizard/access/records/exchange.ts';
import { routes } from '../../../../wizard/portal/server/routes.ts';
import { requires } from '../../../support/required-tools.ts';
import { shared } from '../../../support/shared-fixture.ts';
import { type Fault, routeOf } from './proxy.ts';
import { isForPrograms, pageRequests } from './requests.ts';
import { createSite, newName, openScene } from './scene.ts';

/** Opening a window costs more than most rows do, so they share one. */
const sharedScene = shared(async (t) => openScene(t, await createSite(t)));

test("the table of the pages' requests has each route that is not for programs", (t) => {
  const ofPages = Object.keys(routes).filter((route) => !isForPrograms(route) && route !== `POST ${exchangePath}`);
  t.deepEqual([...new Set(pageRequests.map(({ route }) => route))].sort(), ofPages.sort());
});

for (const { route, purpose, isCut, prepare } of pageRequests)
  requires('chromium', 'openssl').serial(
    `${route}${purpose === undefined ? '' : ` (${purpose})`} survives a lost response, and being sent twice`,
    async (t) => {
      const scene = { ...(await sharedScene(t)), t, name: newName() };
      const { page, proxy } = scene;
      if (page.url().startsWith(scene.url)) await page.evaluate('localStorage.clear(), sessionStorage.clear()');
      await page.context().clearCookies();
      const { send, recover = () => page.reload(), check } = await prepare(scene);
      const fault: Fault = { route, response: isCut ? 'cut' : 'lost', statuses: [] };
      proxy.fault = fault;
      t.teardown(() => {
        proxy.fault = undefined;
      });

      const failed = page.waitForEvent('requestfailed', (each) => routeOf(each.method(), each.url()) === route);
      const [request] = await Promise.all([failed, send().catch((error) => t.regex(String(error), /net::ERR_/))]);
      if (request.isNavigationRequest()) await page.waitForSelector('#main-frame-error', { state: 'attached' });
      if (request.resourceType() === 'fetch') await page.getByText('The portal does not respond').waitFor();
      const lost = fault.statuses.length;

      fault.response = 'delivered';
      await recover();
      await check();
      t.true(lost >= 2 && fault.statuses.length >= lost + 2, `${lost} of ${fault.statuses.length} responses were lost`);
      t.deepEqual(
        fault.statuses.filter((status) => status >= 400),
        [],
      );
      t.deepEqual((await page.locator('[role=alert]').allTextContents()).filter(Boolean), []);
      t.deepEqual([...proxy.seen].filter(isForPrograms), []);
    },
  );
