// Checks what the pages of records, streams and groups claim. ConsoleRecordsIT.java creates what they show.
import { createHmac } from 'node:crypto';
import { accessible, act, backstage, browser, button, check, dialog, fitsAPhone, go, heading, panel, require, seen, signIn, task, visitor } from './browser.mjs';
import { call } from './data.mjs';

const { url, outsider } = task;
const page = await visitor({ timezoneId: 'Europe/Berlin' });
const link = (name) => page.getByRole('link', { name, exact: true });
const data = (text) => page.locator('td.data', { hasText: text });
const shown = async (where = page) => (await where.locator('td.data').allInnerTexts()).join();
const absent = async (text, where = page) => require(!(await where.getByText(text).count()), `the page says ${text}`);
const exported = () => Promise.all([page.waitForEvent('download'), button(page, 'Export JSON Lines').click()]);
const put = (streamName, text) => call(page, 'StreamService/PutRecord', { streamName, partitionKey: 'key', data: btoa(text) });

/** The cluster does not require a sign-in, so the page offers none. */
async function signInAsOutsider(where) {
  const [scheme, seconds] = ['MILLRACE-HMAC-SHA256', Math.floor(Date.now() / 1000)];
  const proof = createHmac('sha256', scheme + outsider.secret).update([scheme, outsider.id, seconds, 'millrace.console/SignIn'].join('\n'));
  await where.request.post(`${url}/api/sign-in`, { data: { signature: `${scheme} ${outsider.id}:${seconds}:${proof.digest('hex')}` }, headers: { origin: url } });
}

await check(page, 'an export warns of a transaction that began after its search', async () => {
  await go(page, '/streams/paid/records?start=oldest');
  await seen(page, 'The search is complete.');
  await backstage('openFirst');
  await exported();
  await seen(page, "Exported 1 record. The export may be incomplete, because the open transaction 'first'");
});

await check(page, 'Live says which transaction holds it up', async () => {
  await button(page, 'Live').click();
  await seen(page, "Live is behind, because the open transaction 'first'");
});

await check(page, 'a search during Live ends, and after waiting warns of a second transaction', async () => {
  await button(page, 'Search').click();
  await button(page, 'Wait and search again').click();
  await seen(page, "Waiting, because the open transaction 'first'");
  await backstage('openSecond');
  await backstage('commitFirst');
  await seen(page, "The result may be incomplete, because the open transaction 'second'");
  await absent('is complete');
  await fitsAPhone(page, 'held-search');
  await backstage('abortSecond');
  await button(page, 'Wait and search again').click();
  await seen(page, 'The search is complete.');
  require((await shown()) === 'before,inside 0,behind 0,behind 1', `the records are ${await shown()}`);
  await go(page, '/streams/paid/records');
  await seen(page, /Searched 4 records.*The search is complete/);
});

await check(page, 'Live shows the newest records, and how many it left out', async () => {
  await go(page, '/streams/busy/records');
  await button(page, 'Live').click();
  await seen(page, 'Waiting for the next record');
  const [reached, flooded] = [Promise.withResolvers(), Promise.withResolvers()];
  await page.route('**/api/search', (route) => (reached.resolve(), flooded.promise.then(() => route.continue())), { times: 1 });
  await reached.promise;
  await backstage('flood');
  flooded.resolve();
  await seen(page, 'has left out about 2,500 records');
  require((await page.locator('td.data').count()) === 500 && (await data('the newest').count()) === 1, 'the newest records are missing');
  await put('busy', 'one more');
  await page.locator('td.data').first().getByText('one more').waitFor();
  await seen(page, 'has left out about 2,500 records');
  await button(page, 'Live').click();
  await seen(page, 'No longer live.');
});

await check(page, 'a link opens and marks its record', async () => {
  const { sequenceNumber } = await put('linked', 'fourth');
  await put('linked', 'fifth');
  for (const place of [`start=sequence&sequence=${sequenceNumber}`, 'start=offset&partition=0&offset=3']) {
    await go(page, `/streams/linked/records?${place}`);
    await page.locator('tr[aria-current]', { hasText: 'fourth' }).waitFor();
    await page.locator('.record pre', { hasText: 'fourth' }).waitFor();
  }
  await accessible(page, 'a marked record');
  await fitsAPhone(page, 'marked');
});

await check(page, 'a link to an erased, expired or future record says so', async () => {
  await go(page, '/streams/linked/records?start=offset&partition=0&offset=1');
  await seen(page, 'The record at offset 1 is gone');
  require(!(await page.locator('tr[aria-current]').count()), 'another record is marked');
  await fitsAPhone(page, 'gone');
  await go(page, '/streams/linked/records?start=offset&partition=0&offset=5');
  await seen(page, 'The record at offset 5 cannot be read yet');
  const { sequenceNumber } = await put('expired', 'brief');
  await go(page, '/streams/expired');
  await panel(page, '1 partition').locator('td:nth-child(3)', { hasText: '2' }).waitFor();
  await go(page, `/streams/expired/records?start=sequence&sequence=${sequenceNumber}`);
  await seen(page, 'The record with this sequence number is gone');
  for (const start of ['oldest', 'newest']) {
    await go(page, `/streams/expired/records?start=${start}`);
    await seen(page, 'The search is complete.');
  }
});

await check(page, 'a link to a time means the same in Berlin and New York', async () => {
  await go(page, '/streams/linked/records?start=oldest');
  await page.getByLabel('Order').selectOption('time');
  await page.getByLabel('Time (Europe/Berlin)').fill('2020-07-01T12:00');
  await button(page, 'Search').click();
  await page.waitForURL(/time=2020-07-01T10%3A00%3A00.000Z/);
  const other = await visitor({ timezoneId: 'America/New_York' });
  for (const address of [page.url(), `${url}/streams/linked/records?start=time&time=2020-07-01T10:00`]) {
    await other.goto(address);
    await seen(other, '--from 2020-07-01T10:00:00.000Z');
    const value = await other.getByLabel('Time (America/New_York)').inputValue();
    require(value === '2020-07-01T06:00', `the time is ${value}`);
  }
  await other.close();
  await fitsAPhone(page, 'time');
});

await check(page, 'a bad link, a missing page and a failed first load keep the navigation', async () => {
  for (const [path, text] of [
    ['/streams/linked/records?start=time&time=1h', "The link's time '1h' is not a time"],
    ['/streams/linked/records?start=time&time=2999-01-01T00:00Z', 'is in the future'],
    ['/streams/linked/records?start=sideways', "order 'sideways' is unknown"],
    ['/streams/linked/records?start=offset&offset=1', 'needs a partition and an offset'],
    ['/streams/linked/records?start=sequence&sequence=x', /sequence ?number/i],
    ['/streams/linked/records?shard=9', "has no shard '9'"],
    ['/streams/nowhere', 'not found'],
    ['/groups/nobody', 'nobody'],
    ['/no/such/page', 'There is no such page'],
  ]) {
    await go(page, path);
    await (path === '/no/such/page' ? seen(page, text) : page.getByRole('alert').getByText(text).waitFor());
    await page.getByRole('navigation').waitFor();
  }
  await page.route('**/api/groups*', (route) => route.abort(), { times: 1 });
  await page.goto(`${url}/groups`);
  await page.getByRole('navigation').waitFor();
});

await check(page, 'a lost response to Put says that the record may have been stored', async () => {
  await go(page, '/streams/shrunk/records');
  await page.route('**/api/put', (route) => route.fetch().then(() => route.abort()), { times: 1 });
  await button(page, 'Put a record').click();
  await dialog(page).getByLabel('Records with the same key').fill('key');
  await dialog(page).getByLabel('Data').fill('unconfirmed');
  await button(dialog(page), 'Put').click();
  await dialog(page).getByText('The record may have been stored.').waitFor();
  await page.keyboard.press('Escape');
  await button(page, 'Search').click();
  await data('unconfirmed').waitFor();
});

await check(page, 'an invalid name is explained in plain words', async () => {
  await go(page, '/streams');
  await button(page, 'Create a stream').click();
  await dialog(page).getByLabel('Name').fill('no spaces');
  await button(dialog(page), 'Create').click();
  await seen(page, "The stream name 'no spaces' must have only letters");
  await page.keyboard.press('Escape');
  await fitsAPhone(page, 'streams');
});

await check(page, 'the Split and Merge dialogs keep their target when another shard gets hot', async () => {
  let hot = 0;
  await page.route('**/api/stream?*', async (route) => {
    const json = await (await route.fetch()).json();
    json.map.forEach((shard) => (shard[5] = shard[0] === hot ? 0.9 : 0));
    await route.fulfill({ json });
  });
  for (const [opener, title] of [['Merge with 1', 'Merge shards 0 and 1'], ['Split', 'Split shard 0']]) {
    hot = 0;
    await go(page, '/streams/split');
    await button(page, opener).click();
    hot = 1;
    await page.locator('svg[aria-label*="the hottest is 1"]').waitFor();
    require(await dialog(page).getByText(title).isVisible(), `${title} is gone`);
    require(await dialog(page).locator('button.danger').isDisabled(), `${title} does not ask for the name`);
  }
  await dialog(page).getByLabel('to confirm').fill('split');
  await button(dialog(page), 'Split').click();
  await heading(page, '3 open shards');
  await page.unrouteAll({ behavior: 'ignoreErrors' });
});

await check(page, 'Scale and a change of partitioning ask for the name', async () => {
  await go(page, '/streams/split');
  await act(page, button(panel(page, 'Kafka'), 'Change'), { Shards: 'PARTITIONING_ELASTIC', 'to confirm': 'split' }, 'Change');
  await seen(page, 'elastic: Kafka clients only read');
  await button(page, 'Scale').click();
  require(await button(dialog(page), 'Scale').isDisabled(), 'Scale does not ask for the name');
  await fitsAPhone(page, 'scale');
  await page.keyboard.press('Escape');
});

await check(page, 'a shorter retention asks for the name, is pending, and can be undone or applied', async () => {
  const change = () => button(panel(page, 'Settings'), 'Change').first();
  await go(page, '/streams/shrunk');
  await act(page, change(), { Hours: '72' }, 'Change');
  await panel(page, 'Settings').getByText('3 days').waitFor();
  await act(page, change(), { Hours: '24', 'to confirm': 'shrunk' }, 'Change');
  await seen(page, 'The new limits of this stream apply from');
  await accessible(page, 'a pending retention');
  await fitsAPhone(page, 'pending');
  await act(page, button(page, 'Undo the change'), {}, 'Undo the change');
  await panel(page, 'Settings').getByText('3 days').waitFor();
  await absent('The new limits');
  await act(page, button(page, 'Compact'), { 'to confirm': 'shrunk' }, 'Change');
  await act(page, button(page, 'Undo the change'), {}, 'Undo the change');
  await button(page, 'Compact').waitFor();
  await panel(page, 'Settings').getByText('3 days').waitFor();
  await act(page, change(), { Hours: '24', 'to confirm': 'shrunk' }, 'Change');
  await act(page, button(page, 'Delete them now'), { 'to confirm': 'shrunk' }, 'Delete the records');
  await page.getByText('The new limits').waitFor({ state: 'detached' });
});

await check(page, 'a user who may only describe sees holds, but no buttons, erasures, groups or deleted streams', async () => {
  const other = await visitor();
  await signInAsOutsider(other);
  await go(other, '/streams/held');
  await seen(other, 'holds up to 3 expired records');
  await seen(other, 'You are not allowed to list consumer groups.');
  const buttons = await other.locator('main').getByRole('button').allInnerTexts();
  require(buttons.every((text) => text === 'Copy'), `there are ${buttons}`);
  await absent('Erasures', other);
  for (const path of ['erasures?name=linked', 'deleted-streams']) {
    const answer = await other.request.get(`${url}/api/${path}`);
    require(answer.status() === 403, `${path} is ${await answer.text()}`);
  }
  await go(other, '/deleted-streams');
  await other.getByRole('alert').getByText('not authorized').waitFor();
  await other.getByText('outsider', { exact: true }).waitFor();
  await button(other, 'Sign out').waitFor();
  await other.close();
});

await check(page, 'held records are shown, given up by name, and held again', async () => {
  await go(page, '/streams/held');
  await seen(page, 'holds up to 3 expired records');
  await accessible(page, 'a hold');
  await fitsAPhone(page, 'hold');
  await act(page, button(page, 'Give up the hold'), { 'to confirm': 'held' }, 'Give up the records');
  await act(page, button(page, 'Restore the hold'), {}, 'Restore');
  await page.getByText('has no hold').waitFor({ state: 'detached' });
});

await check(page, 'erasures are listed without their keys, hashes or salts', async () => {
  await go(page, '/streams/linked');
  const answer = page.waitForResponse(/api\/erasures/);
  await page.getByText('Erasures', { exact: true }).click();
  const { erasures } = await (await answer).json();
  require(Object.keys(erasures[0]).join() === 'number,millis,keys,state,mirrorsBehind' && erasures[0].keys === 1, JSON.stringify(erasures));
  await seen(page, 'applied here');
  await seen(page, 'at most 5 records');
  await fitsAPhone(page, 'erasures');
});

await check(page, 'a reset is no progress, and its tables fit a phone', async () => {
  await call(page, 'KafkaGroupService/CommitOffsets', { groupName: 'billing', generation: -1, offsets: [{ topicName: 'doomed', partition: 0, offset: 0 }] });
  await go(page, '/groups/billing');
  await seen(page, 'no worker is running');
  await act(page, button(page, 'Reset'), { 'Start at': 'LATEST', 'to confirm': 'billing' }, 'Reset the consumer group');
  await page.locator('.figure', { hasText: 'records to read' }).waitFor();
  await page.locator('.figure', { hasText: 'records/s read' }).getByText('–').waitFor();
  await fitsAPhone(page, 'group');
});

await check(page, 'the Undo of a reset outlasts a link, but is not left to the next user', async () => {
  await go(page, '/groups/billing');
  await button(page, 'Undo').waitFor();
  await signInAsOutsider(page);
  try {
    await go(page, '/streams');
    await page.getByText('outsider', { exact: true }).waitFor();
    const left = await page.evaluate(() => JSON.stringify(sessionStorage));
    require(!left.includes('billing'), `the tab still has ${left}`);
  } finally {
    await page.context().clearCookies();
  }
});

await check(page, 'a deleted topic is kept, its group has not caught up, and it comes back', async () => {
  await go(page, '/streams/doomed');
  await button(page, 'Delete').click();
  await dialog(page).getByText('The cluster keeps its records for 24 hrs').waitFor();
  await fitsAPhone(page, 'delete');
  await page.keyboard.press('Escape');
  await act(page, button(page, 'Delete'), { 'to confirm': 'doomed' }, 'Delete the stream');
  await go(page, '/groups/billing');
  await seen(page, 'its topics were deleted');
  await absent(/caught up|keeping up/);
  await link('Consumer groups').first().click();
  await page.getByRole('row', { name: /^billing/ }).getByText('unknown').waitFor();
  await fitsAPhone(page, 'groups');
  await link('Streams').click();
  await link('Deleted streams').click();
  const row = page.getByRole('row', { name: /^(doomed|revived)/ });
  await row.waitFor();
  await accessible(page, 'the deleted streams');
  await fitsAPhone(page, 'deleted');
  await act(page, button(row, 'Undelete'), { Name: 'revived' }, 'Undelete');
  await heading(page, '1 partition');
  await link('Records').first().click();
  await data('survivor').waitFor();
  await call(page, 'AdminService/DeleteStream', { streamName: 'revived' });
  await go(page, '/deleted-streams');
  await act(page, button(row, 'Purge'), { 'to confirm': 'revived' }, 'Purge the stream');
  await row.waitFor({ state: 'detached' });
});

await check(page, 'a mistyped access key is explained in plain words', async () => {
  await page.route('**/api/overview*', (route) => route.fulfill({ status: 401, json: { code: 'UNAUTHENTICATED', message: 'sign in' } }));
  await page.goto(url);
  await signIn(page, { id: 'my key', secret: 'secret' });
  await seen(page, 'This is not the ID of an access key.');
});
await browser.close();
