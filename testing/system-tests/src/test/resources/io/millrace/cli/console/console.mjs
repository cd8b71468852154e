// Uses the console as people do, in a real browser: several of them at once. Prints a line of JSON for each thing tried: its name, and what
// went wrong.
import { readFileSync } from 'node:fs';
import { accessible, act, browser, button, check, dialog, go, heading, panel, require, seen, signIn, tab, task, visitor } from './browser.mjs';
import { filtersAndExports, managesDeliveries, managesTopics, seesKafkaGroups, seesSizesAndTraffic, usesKeys } from './data.mjs';
import { managesAclsAndPasswords, resetsAKafkaGroup } from './operations.mjs';

const { url, admin, reader, outsider, stream, resharded, busy, sequence, provider } = task;

async function looksAround(page) {
  await check(page, 'the first page: who lags, and which key is the hottest', async () => {
    await go(page, '/');
    await page.getByRole('link', { name: 'behind-on-purpose', exact: true }).waitFor();
    await panel(page, 'Servers').getByText('dev-3').waitFor();
    await accessible(page, 'the overview');
    // Servers measure for some seconds before they name keys.
    await panel(page, 'Hottest keys').getByRole('link', { name: busy }).first().waitFor();
  });

  await check(page, 'a stream: shards, load, groups, settings', async () => {
    await go(page, `/streams/${stream}`);
    await page.getByRole('img', { name: /4 open shards/ }).waitFor();
    await panel(page, 'Consumer groups').getByRole('link', { name: 'behind-on-purpose' }).waitFor();
    await page.getByLabel('Shard', { exact: true }).selectOption('2');
    await page.getByText('Shard 2', { exact: true }).waitFor();
    await accessible(page, 'the page of a stream');
  });

  await check(page, 'a stream: pauses a delivery, and lets it go on', async () => {
    const deliveries = panel(page, 'Deliveries');
    await act(page, button(deliveries, 'Pause'), {}, 'Pause');
    await deliveries.getByText('paused').waitFor();
    await act(page, button(deliveries, 'Resume'), {}, 'Resume');
    await button(deliveries, 'Pause').waitFor();
  });
}

async function changesStreams(page) {
  await check(page, 'streams: creates one and finds it', async () => {
    await go(page, '/streams');
    await act(page, button(page, 'Create a stream'), { Name: 'made-here', 'Initial shards': '2' }, 'Create');
    await heading(page, 'made-here');
    await page.getByRole('link', { name: 'Streams' }).first().click();
    await page.getByLabel('Find a stream').fill('MADE');
    await page.getByRole('link', { name: stream, exact: true }).waitFor({ state: 'detached' });
    await accessible(page, 'the page of the streams');
    await page.getByRole('link', { name: 'made-here' }).click();
  });

  await check(page, 'a stream: changes its settings', async () => {
    const settings = panel(page, 'Settings');
    await heading(page, '2 open shards');
    await act(page, button(settings, 'Change').first(), { Hours: '48' }, 'Change');
    await settings.getByText('48 hrs').or(settings.getByText('2 days')).waitFor();
    await act(page, button(settings, 'Add'), { Key: 'team', Value: 'web' }, 'Add');
    await act(page, button(settings, '×'), {}, 'Remove');
    await settings.getByText('team=web').waitFor({ state: 'detached' });
  });

  await check(page, 'a stream: starts and stops encryption', async () => {
    const settings = panel(page, 'Settings');
    await button(settings, 'Encrypt').click();
    await accessible(page, 'the dialog that encrypts a stream');
    await button(dialog(page), 'Encrypt').click();
    await settings.getByText('with the key alias/aws/kinesis').waitFor();
    await act(page, button(settings, 'Stop encrypting'), {}, 'Stop');
    await button(settings, 'Encrypt').waitFor();
  });

  await check(page, 'a stream is deleted by who types its name', async () => {
    await button(page, 'Delete').click();
    const sure = button(page, 'Delete the stream');
    require(await sure.isDisabled(), 'it could be deleted at once');
    await dialog(page).getByLabel('to confirm').fill('made-here');
    await sure.click();
    await page.waitForURL(`${url}/streams`);
  });
}

async function reshards(page) {
  await check(page, 'a stream: splits, merges and scales', async () => {
    await go(page, `/streams/${resharded}`);
    await heading(page, '2 open shards');
    await page.getByLabel('Shard', { exact: true }).selectOption('0');
    await act(page, button(page, 'Split'), { 'to confirm': resharded }, 'Split');
    await heading(page, '3 open shards');
    await page.getByLabel('Shard', { exact: true }).selectOption('2');
    await act(page, button(page, 'Merge with 3'), { 'to confirm': resharded }, 'Merge');
    await heading(page, '2 open shards');
    await act(page, button(page, 'Scale'), { 'Open shards': '4', 'to confirm': resharded }, 'Scale');
    await heading(page, '4 open shards');
  });
}

async function readsRecords(page) {
  const rows = () => page.locator('.records > table > tbody > tr:not(.detail)');
  const search = () => button(page, 'Search').click();
  const data = (text) => page.locator('td.data', { hasText: text });
  const fetched = (control) => Promise.all([page.waitForResponse(/\/api\/search$/), control.click()]);
  const searchFor = async (match) => {
    await fetched(button(page, 'Search'));
    await match.waitFor();
  };

  await check(page, 'records: the newest first, and further on', async () => {
    await go(page, `/streams/${stream}/records`);
    await rows().nth(99).waitFor();
    await accessible(page, 'the page of the records');
    await button(page, 'Continue').click();
    await rows().nth(199).waitFor();
  });

  await check(page, 'records: markup is text', async () => {
    await page.getByLabel('Text in the data').fill('ONERROR');
    await searchFor(data('<img src=x onerror='));
    require((await rows().count()) === 1, 'others were found too');
    await button(rows().first(), /./).click();
    await page.locator('.record pre', { hasText: '<b>bold</b>' }).waitFor();
    require(!(await page.locator('main img, main b').count()), 'markup of a record became part of the page');
  });

  await check(page, 'records: as text and in hex, and downloaded', async () => {
    await button(page, 'Hex').click();
    await page.locator('.record pre', { hasText: '3c 69 6d 67' }).waitFor();
    const [file] = await Promise.all([page.waitForEvent('download'), page.getByRole('link', { name: 'Download' }).click()]);
    require(readFileSync(await file.path(), 'utf8').startsWith('<img'), 'the file has something else');
  });

  await check(page, 'records: by key, aggregates taken apart', async () => {
    await page.getByLabel('Text in the data').fill('');
    await page.getByLabel('Key', { exact: true }).fill('part-of-an-aggregate');
    await searchFor(data('second of the aggregate'));
    await rows().filter({ hasText: 'second of the aggregate' }).getByRole('button').click();
    await seen(page, 'record 2 of 3');
    await page.getByLabel('Key', { exact: true }).fill('');
  });

  await check(page, 'records: from a sequence number and from a time on', async () => {
    await page.getByLabel('Order').selectOption('sequence');
    await page.getByRole('textbox', { name: 'Sequence number' }).fill(sequence);
    await search();
    await data('known by its number').first().waitFor();
    await page.getByLabel('Order').selectOption('time');
    await page.getByRole('textbox', { name: 'Time' }).fill('2020-01-01T00:00');
    await search();
    await rows().nth(99).waitFor();
    await page.getByLabel('Order').selectOption('newest');
  });

  await check(page, 'records: puts one and sees it live', async () => {
    await page.getByLabel('Key', { exact: true }).fill('live');
    await button(page, 'Live').click();
    await seen(page, 'Waiting for the next record');
    await act(page, button(page, 'Put a record'), { Data: '{"live": true, "name": "Zoë"}' }, 'Put');
    await data('Zoë').waitFor();
    await rows().first().getByRole('button').click();
    await page.locator('.record pre', { hasText: '"live": true,\n' }).waitFor();
    await button(page, 'Live').click();
  });
}

async function looksAfterGroups(page) {
  await check(page, 'groups: how far, who, and why', async () => {
    await go(page, '/groups');
    await page.getByRole('link', { name: 'reading' }).waitFor();
    await accessible(page, 'the page of the groups');
    await page.getByRole('link', { name: 'reading' }).click();
    await panel(page, 'Shards').getByText('reading', { exact: true }).first().waitFor();
    await panel(page, 'Workers').getByText('reading-1').waitFor();
    require(!(await button(page, 'Reset').count()), 'a group that reads could be reset');
    await accessible(page, 'the page of a group');
  });

  await check(page, 'groups: resets and deletes a stopped one', async () => {
    await go(page, '/groups/forgotten');
    await act(page, button(page, 'Reset'), { 'Start at': 'LATEST', 'to confirm': 'forgotten' }, 'Reset the consumer group');
    await act(page, button(page, 'Delete'), { 'to confirm': 'forgotten' }, 'Delete the consumer group');
    await page.waitForURL(`${url}/groups`);
  });

  await check(page, 'functions: shows why one is stalled, and pauses it', async () => {
    await go(page, '/functions');
    await panel(page, 'Stalled').getByText('status 500: <b>out of order</b>').first().waitFor();
    await accessible(page, 'the page of the functions');
    await act(page, button(page, 'Pause'), {}, 'Pause');
    await button(page, 'Resume').waitFor();
  });

  await check(page, 'balance: shows the groups, and pauses and resumes the balancer', async () => {
    await go(page, '/balance');
    await panel(page, 'Moves').getByText('No partition is moving.').waitFor();
    await accessible(page, 'the page of the balancer');
    await act(page, button(page, 'Pause'), {}, 'Pause');
    await seen(page, 'The balancer is paused.');
    await act(page, button(page, 'Resume'), {}, 'Resume');
    await seen(page, 'The balancer is running.');
  });
}

async function givesRights(page) {
  await check(page, 'access: a policy, a user, a key, and what it may do', async () => {
    await go(page, '/access');
    await act(page, button(page, 'Create a policy'), { Name: 'looks-only' }, 'Create');
    await act(page, button(page, 'Create a user'), { Name: 'ada', Policies: 'looks-only' }, 'Create');
    for (const [what, name] of [['user', 'ada'], ['user', 'admin'], ['policy', 'looks-only']]) {
      await button(page, `Create a ${what}`).click();
      await dialog(page).getByLabel('Name').fill(name);
      await button(dialog(page), 'Create').click();
      await seen(page, `${name} already exists`);
      await page.keyboard.press('Escape');
    }
    const named = (name) => page.getByRole('row', { name });
    await named(/^ada looks-only /).waitFor();
    await act(page, button(named(/^ada /), 'Change'), { Policies: 'looks-only, ReadOnly' }, 'Change');
    await act(page, button(page, 'Create a key'), { 'For the user': 'ada' }, 'Create');
    await seen(page, 'MILLRACE_SECRET_ACCESS_KEY=');
    await button(page, 'I have it').click();
    await panel(page, 'May somebody do something?').getByLabel('User').fill('ada');
    await button(page, 'Ask').click();
    await seen(page, 'implicitly denied');
    await accessible(page, 'the page of users and policies');
    const row = panel(page, 'Access keys').getByRole('row', { name: / ada / });
    const id = await row.getByRole('cell').first().innerText();
    await act(page, button(row, 'Delete'), { 'to confirm': id }, 'Delete the key');
    await act(page, button(named(/^ada /), 'Delete'), { 'to confirm': 'ada' }, 'Delete the user');
    await act(page, button(named(/^looks-only/), 'Delete'), { 'to confirm': 'looks-only' }, 'Delete the policy');
  });
}

async function redrivesDeadLetters(page) {
  await check(page, 'queues: depth and in-flight count', async () => {
    await go(page, '/queues');
    const row = page.getByRole('row').filter({ has: page.getByRole('link', { name: 'backlog', exact: true }) });
    const [, kind, available, inFlight, oldest] = await row.getByRole('cell').allInnerTexts();
    require(`${kind} ${available} ${inFlight}` === 'Standard 2 1' && /\d/.test(oldest), `the row is ${await row.innerText()}`);
    await accessible(page, 'the list of queues');
  });

  await check(page, 'a queue: inspects its dead letters as text, and restores them', async () => {
    await go(page, '/queues/keeps-dead');
    const letters = panel(page, 'Dead letters');
    await button(letters, 'Inspect').click();
    await letters.locator('summary').click();
    require((await letters.locator('pre').innerText()) === '<b>poison</b>', 'the body is not shown as it was sent');
    await accessible(page, 'the page of a queue');
    await act(page, button(letters, 'Redrive'), {}, 'Redrive');
    await letters.getByText('None.').waitFor();
    await panel(page, 'Messages').getByText('1 message.').waitFor();
  });

  await check(page, 'a dead-letter queue: returns its messages to their source', async () => {
    await go(page, '/queues/moves-dead');
    await panel(page, 'Settings').getByRole('link', { name: 'dead', exact: true }).click();
    await button(panel(page, 'Messages'), 'Inspect').click();
    await seen(page, '<b>poison</b>');
    await act(page, button(panel(page, 'Messages'), 'Redrive'), {}, 'Redrive');
    await panel(page, 'Redrives').getByText('1 of 1').waitFor();
    await panel(page, 'Settings').getByRole('link', { name: 'moves-dead' }).click();
    await panel(page, 'Messages').getByText('1 message.').waitFor();
  });
}

const PLACES = {
  overview: '/',
  streams: '/streams',
  stream: `/streams/${stream}`,
  topic: '/streams/many',
  records: `/streams/${stream}/records`,
  groups: '/groups',
  group: '/groups/reading',
  deliveries: '/deliveries',
  delivery: '/deliveries/mixed-json',
  schemas: '/schemas',
  schema: '/schemas/orders',
  functions: '/functions',
  queues: '/queues',
  access: '/access',
};

async function hasAPhone(phone) {
  for (const place of Object.values(PLACES)) {
    await check(phone, `${place} in the dark, on a phone`, async () => {
      await phone.goto(url + place);
      await phone.locator('table, .empty').first().waitFor();
      await accessible(phone, place, ['color-contrast']);
    });
  }
}

async function mayOnlyLook(page) {
  await check(page, 'who may only look has no buttons, and is refused', async () => {
    await go(page, `/streams/${stream}`);
    await signIn(page, reader);
    await page.getByRole('link', { name: 'Records' }).first().waitFor();
    const buttons = await page.locator('main').getByRole('button').allInnerTexts();
    require(buttons.every((text) => text === 'Copy'), `there are ${buttons}`);
    const status = await page.evaluate(async (name) => {
      const answer = await fetch('/api/call/AdminService/DeleteStream', {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify({ streamName: name }),
      });
      return `${answer.status} ${(await answer.json()).code}`;
    }, stream);
    require(status === '403 ACCESS_DENIED', `the call was answered ${status}`);
    const password = await page.request.post(`${url}/api/password`, { data: { user: 'outsider', password: 'mine now' }, headers: { origin: url } });
    require(password.status() === 403, `setting a password was answered ${password.status()}`);
  });

  await check(page, 'a read-only user sees the errors of a delivery, but cannot retry them', async () => {
    await page.goto(`${url}/deliveries/mixed-json`);
    await panel(page, 'Recent errors').getByText('the payload is not JSON').first().waitFor();
    const buttons = await page.locator('main').getByRole('button').allInnerTexts();
    require(buttons.join() === 'Refresh', `there are ${buttons}`);
  });

  await check(page, 'a user who may only list and describe gets no sizes, errors, schemas or exports', async () => {
    await page.context().clearCookies();
    await page.goto(`${url}/streams/${stream}`);
    await signIn(page, outsider);
    await heading(page, '4 open shards');
    const ask = (path, body) =>
      page.evaluate(
        async ([path, body]) => {
          const answer = await fetch(`/api/${path}`, body && { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) });
          return `${answer.status} ${await answer.text()}`;
        },
        [path, body],
      );
    for (const path of ['overview', 'streams', `stream?name=${stream}`, 'stream?name=many']) {
      const answer = await ask(path);
      require(answer.startsWith('200') && !/stored(Records|Bytes)|"writtenRecords":[1-9]|"end":"/.test(answer), `${path} is ${answer}`);
    }
    for (const [path, body] of [
      ['deliveries'],
      ['delivery?name=mixed-json'],
      ['schemas'],
      ['schema?name=orders'],
      ['call/DeliveryErrorService/ListErrors', { name: 'mixed-json' }],
      ['export', { stream, format: 'csv', direction: 'forward' }],
    ]) {
      const answer = await ask(path, body);
      require(answer.startsWith('403'), `${path} is ${answer}`);
    }
  });
}

async function comesFromTheProvider(page) {
  const begin = () => button(page, 'Sign in with 127.0.0.1').click();
  const say = async (name) => {
    await page.getByLabel('Name').fill(name);
    await button(page, 'Sign in').click();
  };

  await check(page, 'the identity provider refuses somebody, and the console says why', async () => {
    await go(page, '/streams');
    await accessible(page, 'the sign-in page with a provider');
    await begin();
    await say('nobody');
    await seen(page, '127.0.0.1 did not sign you in: access_denied (nobody is called nobody)');
  });

  await check(page, 'who signs in there comes back, and may create streams with certain names', async () => {
    await begin();
    await say('bea');
    await page.getByRole('link', { name: stream, exact: true }).waitFor();
    require(page.url() === `${url}/streams`, `came back to ${page.url()}`);
    const cookie = (await page.context().cookies(url)).find(({ name }) => name === 'millrace-session');
    require(cookie.httpOnly && cookie.sameSite === 'Strict', `the cookie is ${JSON.stringify(cookie)}`);
    await button(page, 'Create a stream').click();
    await dialog(page).getByLabel('Name').fill('other');
    await button(dialog(page), 'Create').click();
    await dialog(page).getByText(`oidc/${provider}/bea is not authorized to perform: kinesis:CreateStream`).waitFor();
    await dialog(page).getByLabel('Name').fill('shop-1');
    await button(dialog(page), 'Create').click();
    await heading(page, 'shop-1');
  });

  await check(page, 'an answer of the provider counts once, and in the browser that asked', async () => {
    await button(page, 'Sign out').click();
    await button(page, 'Sign in with 127.0.0.1').waitFor();
    await page.goto(`${url}/signed-in?code=stolen&state=guessed`);
    await seen(page, 'this browser did not start a sign-in here');
  });

  await check(page, 'who has signed in and has no policies hears who gives them', async () => {
    await page.context().clearCookies();
    await go(page, '/');
    await begin();
    await say('otto');
    await seen(page, `millrace user create oidc/${provider}/otto --policy ReadOnly`);
    await accessible(page, 'the overview without policies');
  });
}

const first = await visitor();
await check(first, 'asks who it is, and refuses a wrong secret', async () => {
  await go(first, '/');
  await signIn(first, { id: admin.id, secret: 'not the secret' });
  await seen(first, 'is not signed with the secret');
  let sent = '';
  first.on('request', (request) => (sent += request.postData() ?? ''));
  await signIn(first, admin);
  await heading(first, 'Overview');
  await panel(first, 'Servers').waitFor();
  require(!sent.includes(admin.secret), 'the secret was sent');
});

const context = first.context();
const cookies = await context.cookies();
const inTab = (uses) => () => visit(tab(context), uses);
const asVisitor = (uses, options) => () => visit(visitor(options), uses);

/** An open page keeps asking for news, so it is closed afterward. */
async function visit(opening, uses) {
  const page = await opening;
  await uses(page);
  await page.close();
}

// Those who look at recent traffic come first.
const people = [
  () => visit(first, (page) => looksAround(page).then(() => seesKafkaGroups(page))),
  // The switch for internal streams is stored in the browser, so this visitor has its own.
  asVisitor(seesSizesAndTraffic, { cookies }),
  inTab(readsRecords),
  inTab(filtersAndExports),
  inTab(usesKeys),
  inTab(managesDeliveries),
  inTab(changesStreams),
  () => inTab(reshards)().then(inTab(managesTopics)),
  inTab(redrivesDeadLetters),
  () => inTab(looksAfterGroups)().then(inTab(givesRights)),
  () => inTab(resetsAKafkaGroup)().then(inTab(managesAclsAndPasswords)),
  asVisitor(hasAPhone, { cookies, colorScheme: 'dark', viewport: { width: 390, height: 844 } }),
  () => asVisitor(mayOnlyLook)().then(asVisitor(comesFromTheProvider)),
];
// With more pages at once, each gets too little of a small machine that runs other tests too.
const AT_ONCE = 3;
await Promise.all(
  Array.from({ length: AT_ONCE }, async () => {
    while (people.length) await people.shift()();
  }),
);
await browser.close();
