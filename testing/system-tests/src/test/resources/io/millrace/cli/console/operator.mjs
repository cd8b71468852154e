// Checks that the pages about deliveries, functions, queues and access tell the truth. ConsoleOperationsIT.java creates the delivery.
import { accessible, act, browser, button, check, dialog, fitsAPhone, go, heading, panel, require, seen, signIn, tab, task, visitor } from './browser.mjs';
import { call } from './data.mjs';

const { url, stream, delivery } = task;
const control = async (action) => (await fetch(`${task.control}?${action}`)).json();
const rowOf = (page, name) => page.getByRole('row').filter({ has: page.getByText(name, { exact: true }) });
const text = (page) => page.locator('main').innerText();

async function asksForName(page, warning, submit) {
  await dialog(page).getByText(warning).waitFor();
  require(await button(dialog(page), submit).isDisabled(), `${submit} needs no name`);
}

async function enter(key) {
  const page = await visitor();
  await go(page, '/');
  await signIn(page, key);
  await heading(page, 'Overview');
  return page;
}

const page = await enter(task.admin);
await call(page, 'FunctionService/CreateFunction', { name: 'secret-function', spec: { streamName: stream, url: task.handler, batchWindowSeconds: 2, start: { type: 'TRIM_HORIZON' } } });
const createQueue = (name, spec = {}) => call(page, 'QueueAdminService/CreateQueue', { name, spec });
await createQueue('secret-dead');
await createQueue('secret-target');
await createQueue('secret-source', { maxReceiveCount: 1, visibilityTimeoutSeconds: 0, deadLetterQueue: 'secret-dead' });
await call(page, 'SchemaService/PutSchema', { name: 'secret-schema', spec: { columns: 'id integer, total integer' } });
const send = (queueName, body) => call(page, 'QueueService/SendMessages', { queueName, messages: [{ body: btoa(body) }] });

await check(page, 'a delivery whose records have failed is not caught up', async () => {
  await go(page, '/deliveries');
  const row = rowOf(page, delivery);
  await row.getByRole('link', { name: '3', exact: true }).waitFor();
  await row.getByText('none pending').waitFor();
  await fitsAPhone(page, 'deliveries');
  await go(page, '/');
  await panel(page, 'Needs attention').getByRole('link', { name: `Delivery ${delivery} has 3 records in its error output.` }).click();
  const error = panel(page, 'Recent errors').getByRole('row', { name: /key-third/ });
  await error.waitFor();
  await fitsAPhone(page, 'delivery');
  await error.getByRole('link').click();
  await page.locator('td.data', { hasText: 'third' }).first().waitFor();
});

await check(page, "a function's stall names its batch", async () => {
  await go(page, '/functions');
  await panel(page, 'Stalled').getByText('function update secret-function --bisect').waitFor();
  await fitsAPhone(page, 'functions');
  await accessible(page, 'a stalled function');
  await panel(page, 'Stalled').getByRole('link', { name: /^the batch of 3 records from \d+ to \d+$/ }).click();
  await page.locator('td.data', { hasText: 'first' }).first().waitFor();
});

await check(page, 'a dead-letter queue: warns before its deletion, redrives without a source, and forgets what it has moved', async () => {
  await send('secret-dead', 'old letter');
  await go(page, '/queues');
  await rowOf(page, 'secret-source').waitFor();
  await fitsAPhone(page, 'queues');
  await go(page, '/queues/secret-dead');
  await button(page, 'Delete').click();
  await asksForName(page, 'It is the dead-letter queue of secret-source', 'Delete the queue');
  await page.keyboard.press('Escape');
  await call(page, 'QueueAdminService/DeleteQueue', { name: 'secret-source' });
  await page.reload();
  const messages = panel(page, 'Messages');
  await button(messages, 'Inspect').click();
  await seen(page, 'old letter');
  await act(page, button(messages, 'Redrive'), { 'Destination queue': 'secret-target' }, 'Redrive');
  await panel(page, 'Redrives').getByText('1 of 1').waitFor();
  await send('secret-dead', 'new letter');
  await messages.getByText('1 message.').waitFor();
  await button(messages, 'Inspect').click();
  await seen(page, 'new letter');
  require(!(await text(page)).includes('old letter'), 'a message that has left is still listed');
});

await check(page, "a queue's shorter retention asks for the name, and is shown until it applies", async () => {
  await button(page, 'Change the retention').click();
  await dialog(page).getByLabel('Minutes').fill('5');
  await asksForName(page, 'will be deleted', 'Change');
  await dialog(page).getByLabel('to confirm').fill('secret-dead');
  await button(dialog(page), 'Change').click();
  await seen(page, 'Change it back before then');
  await fitsAPhone(page, 'queue');
  await go(page, '/');
  const finding = panel(page, 'Needs attention').getByRole('link', { name: /new limits of queue secret-dead/ });
  await finding.waitFor();
  await fitsAPhone(page, 'overview');
  await finding.click();
  await heading(page, 'secret-dead');
});

await check(page, 'an edit that drops a column asks for the name', async () => {
  await go(page, '/schemas/secret-schema');
  await button(page, 'Edit').waitFor();
  await fitsAPhone(page, 'schema');
  await button(page, 'Edit').click();
  await dialog(page).getByLabel('Columns').fill('id integer');
  await asksForName(page, 'to confirm', 'Save');
});

await check(page, 'access: the commands for groups, the last administrator, and the simulator', async () => {
  await call(page, 'AccessService/PutIdentity', { identity: { name: 'group/old' } });
  await call(page, 'AccessService/PutIdentity', { identity: { name: 'user/secret-boss', policies: ['Administrator'], groups: ['old'] } });
  await call(page, 'AccountService/CreateAccessKey', { user: 'secret-boss' });
  await go(page, '/access');
  await button(panel(page, 'Users').getByRole('row', { name: /^secret-boss / }), 'Change').click();
  await dialog(page).getByLabel('User groups').fill('new');
  await dialog(page).getByText('user leave secret-boss old').waitFor();
  const commands = await dialog(page).locator('.command code').allInnerTexts();
  require(commands.length === 2 && commands[0].includes('user join secret-boss new'), `the commands are ${commands}`);
  await dialog(page).getByLabel('Policies').fill('ReadOnly');
  await asksForName(page, "take away an administrator's rights", 'Change');
  await page.keyboard.press('Escape');
  await button(panel(page, 'Access keys').getByRole('row', { name: / secret-boss / }), 'Delete').click();
  await asksForName(page, "the last administrator's key", 'Delete the key');
  await page.keyboard.press('Escape');

  const simulator = panel(page, 'May somebody do something?');
  await simulator.getByLabel('User').fill('secret-boss');
  await button(page, 'Ask').click();
  await simulator.getByText('allowed', { exact: true }).waitFor();
  await fitsAPhone(page, 'access');
  await simulator.getByLabel('User').fill('stranger');
  await simulator.getByText('allowed', { exact: true }).waitFor({ state: 'detached' });
});

await check(page, 'replacing a policy or a password asks for the name', async () => {
  await go(page, '/access');
  await act(page, button(page, 'Create a policy'), { Name: 'secret-policy' }, 'Create');
  const policies = panel(page, 'Policies');
  await button(policies.getByRole('row', { name: /^secret-policy/ }), 'Show').click();
  await button(policies, 'Change').click();
  await asksForName(page, 'replaces the present one', 'Change');
  await page.keyboard.press('Escape');
  const boss = panel(page, 'Users').getByRole('row', { name: /^secret-boss / });
  await act(page, button(boss, 'Set password'), { 'New password': 'temporary', 'Repeat it': 'temporary' }, 'Set the password');
  await button(boss, 'Delete password').waitFor();
  await button(boss, 'Set password').click();
  await asksForName(page, 'replaces the current password', 'Set the password');
});

await check(page, 'the balancer fits a phone', async () => {
  await go(page, '/balance');
  await button(page, 'Pause').waitFor();
  await fitsAPhone(page, 'balance');
});

await check(page, 'a list that is cut off says so', async () => {
  for (let batch = 0; batch < 200; batch += 10) {
    await Promise.all(Array.from({ length: 10 }, (_, i) => call(page, 'AccessService/PutIdentity', { identity: { name: `user/many-${batch + i}` } })));
  }
  await go(page, '/access');
  await seen(page, /These are the first 200 of 20\d users/);
});

const PAGES = ['/', '/streams', '/deleted-streams', `/streams/${stream}`, `/streams/${stream}/records`, '/groups', `/groups/delivery.${delivery}`, '/deliveries', `/deliveries/${delivery}`, '/schemas', '/schemas/secret-schema', '/functions', '/queues', '/queues/secret-dead', '/access', '/balance'];
const stranger = await enter(task.stranger);
for (const path of PAGES) {
  await check(stranger, `a user without permissions is told so at ${path}, and learns nothing`, async () => {
    const responses = [];
    const note = (response) => response.url().startsWith(`${url}/api/`) && responses.push(response.text().catch(() => ''));
    await stranger.goto('about:blank');
    stranger.on('response', note);
    await stranger.goto(url + path);
    await stranger.locator('main').getByText(/not (allowed|authorized)/).first().waitFor();
    stranger.off('response', note);
    await button(stranger, 'Sign out').waitFor();
    const shown = await text(stranger);
    require(!/There are no|No records|Get started|caught up|\byet\./.test(shown), `the page claims that it is empty: ${shown}`);
    const leaked = (await Promise.all(responses)).join().match(/secret-[a-z]+/g)?.filter((name) => !path.includes(name));
    require(!leaked?.length, `the responses name ${leaked}`);
    if (path === '/') await fitsAPhone(stranger, 'restricted');
  });
}
await stranger.close();

await check(page, 'two tabs share one retry, which outlives a tab and the leader, and can be stopped', async () => {
  const other = await tab(page.context());
  const tabs = [page, other];
  for (const one of tabs) await go(one, `/deliveries/${delivery}`);
  await button(page, 'Retry all').click();
  // The button of a tab that has not polled since does this.
  await call(other, 'DeliveryService/StartDeliveryRetry', { name: delivery });
  for (const one of tabs) await seen(one, 'Retrying: 0 delivered');
  await control('await-request');
  await fitsAPhone(other, 'retry');
  await other.close();
  await control('lose-leader');
  await page.reload();
  await seen(page, 'Retrying: 0 delivered');
  await call(page, 'DeliveryService/StartDeliveryRetry', { name: delivery });
  await button(page, 'Stop').click();
  await seen(page, 'Stopping after the current object');
  const held = await control('release');
  require(held.length === 1, `the endpoint has got ${held} at once`);
  await seen(page, /The retry was stopped: [1-3] delivered, 0 failed again/);
  await button(page, 'Retry all').click();
  await seen(page, /The retry has ended: [0-2] delivered, 0 failed again/);
  await seen(page, 'No failed records were found.');
  const all = await control('count');
  require(new Set(all).size === all.length, `the endpoint has got ${all}`);
});
await browser.close();
