// Checks the views of sizes, traffic, record contents, deliveries and schemas. ConsoleData.java creates what they show.
import { readFileSync } from 'node:fs';
import { accessible, act, button, check, dialog, go, heading, panel, require, seen, task } from './browser.mjs';

const { url } = task;
const link = (page, name) => page.getByRole('link', { name, exact: true });
const rowOf = (page, name) => page.getByRole('row').filter({ has: link(page, name) });

/** Calls the public API as the signed-in user. */
export async function call(page, name, data) {
  const answer = await page.request.post(`${url}/api/call/${name}`, { data, headers: { origin: url } });
  const body = await answer.json();
  require(answer.ok() && !body.error, `${name}: ${JSON.stringify(body)}`);
  return body;
}

export async function seesSizesAndTraffic(page) {
  await check(page, 'a stream: a burst that nobody watched is in its size, its shards and its chart', async () => {
    await go(page, '/streams/burst');
    await panel(page, 'Writes').getByText(/^10,000 records in the last/).waitFor();
    await panel(page, 'Reads').getByText(/^0 records in the last/).waitFor();
    await page.locator('.figure', { hasText: 'stored' }).filter({ hasText: /1(\.\d)?\sMB.*10,000 records/ }).waitFor();
    const heights = await panel(page, 'Writes').locator('polyline').evaluate((line) => [...line.points].map(({ y }) => y));
    require(Math.min(...heights) < 20, `the chart is flat: ${heights}`);
    const counts = await page.getByRole('group', { name: 'Size and traffic of each shard' }).locator('td:nth-child(3)').allInnerTexts();
    const numbers = counts.map((text) => Number(text.replace(',', '')));
    require(numbers.length === 2 && numbers[0] > 0 && numbers[1] > 0 && numbers[0] + numbers[1] === 10_000, `the shards have ${counts}`);
    await accessible(page, 'a stream with its sizes and charts');
  });

  await check(page, 'a stream: reads appear in its chart', async () => {
    await link(page, 'Records').first().click();
    await seen(page, 'Searched 100 records');
    await link(page, 'burst').click();
    await panel(page, 'Reads').getByText(/^[1-9][\d,]+ records in the last/).waitFor();
  });

  await check(page, 'internal streams and consumer groups are hidden until the switch is turned off', async () => {
    await go(page, '/streams');
    await rowOf(page, 'burst').getByRole('cell', { name: '10,000' }).waitFor();
    await seen(page, '1 hidden');
    require(!(await link(page, '_offsets').count()), 'an internal stream is listed');
    await link(page, 'Consumer groups').click();
    await link(page, 'reading').waitFor();
    require(!(await link(page, 'delivery.to-archive').count()), 'the group of a delivery is listed');
    await page.getByRole('switch').uncheck();
    await rowOf(page, 'delivery.to-archive').getByText('internal').waitFor();
    await link(page, 'function.stuck').waitFor();
    await go(page, '/streams');
    await link(page, '_offsets').waitFor();
    await accessible(page, 'the streams with internal ones');
  });
}

export async function filtersAndExports(page) {
  const rows = page.locator('.records > table > tbody > tr:not(.detail)');
  const open = (key) => rows.filter({ has: page.getByRole('cell', { name: key, exact: true }) }).getByRole('button').click();
  const filter = async (fields, keys) => {
    for (const [label, value] of Object.entries({ 'JSON filter (jq)': '', Header: '', 'Text in the data': '', ...fields })) {
      await page.getByLabel(label, { exact: true }).fill(value);
    }
    await button(page, 'Search').click();
    await page.waitForFunction((wanted) => [...document.querySelectorAll('.records td.key')].map((cell) => cell.textContent).join() === wanted, keys);
  };
  const exported = async (name) => {
    const [file] = await Promise.all([page.waitForEvent('download'), button(page, name).click()]);
    return readFileSync(await file.path(), 'utf8');
  };

  await check(page, 'records: repeated, null, binary and hostile headers', async () => {
    await go(page, '/streams/mixed/records?start=oldest');
    await open('headers');
    const headers = page.getByRole('group', { name: 'Headers' });
    await headers.waitFor();
    const texts = (await headers.getByRole('cell').allInnerTexts()).join('|');
    require(texts === 'trace|a|trace|b|none|null|offset|0x0000000000000007 (integer 7)|<i>x</i>|<img src=x>', `the headers are ${texts}`);
    await accessible(page, 'a record with headers');
  });

  await check(page, 'records: gzip is decompressed, within a limit', async () => {
    await open('gzip');
    await page.locator('.record pre', { hasText: '"city": "Zürich"' }).waitFor();
    await accessible(page, 'a decompressed record');
    await button(page, 'Decompress gzip').click();
    await page.locator('.record pre', { hasText: '1f 8b 08' }).waitFor();
    await open('bomb');
    await seen(page, 'Only the first 98 kB are shown');
    await open('corrupt');
    await seen(page, 'corrupt or incomplete');
  });

  await check(page, 'records: filtered by JSON fields, headers and decompressed text', async () => {
    await filter({ 'JSON filter (jq)': '.total > 400' }, 'headers,gzip');
    await seen(page, 'The filter skipped 4 records');
    await accessible(page, 'a filtered search');
    await filter({ Header: 'trace=b' }, 'headers');
    await filter({ 'Text in the data': 'ZÜRICH' }, 'gzip');
    await filter({ 'JSON filter (jq)': '.status = "paid"' }, '');
    await page.getByRole('alert').getByText('use == instead of =').waitFor();
  });

  await check(page, 'records: exported as JSON Lines and CSV', async () => {
    await filter({}, 'headers,gzip,cheap,formula,binary,bomb,corrupt');
    const lines = (await exported('Export JSON Lines')).trimEnd().split('\n').map((line) => JSON.parse(line));
    const encodings = lines.map((line) => line.dataEncoding).join();
    require(encodings === 'utf-8,utf-8,utf-8,utf-8,base64,base64,base64', `the encodings are ${encodings}`);
    require(lines[3].data === '=1+1,"a"\nb' && JSON.parse(lines[1].data).city === 'Zürich', 'the data has changed');
    const csv = await exported('Export CSV');
    require(csv.startsWith('\uFEFFarrivalTime,') && csv.includes(`,"'=1+1,""a""\nb",`), `the file is ${csv.slice(0, 2000)}`);
    await seen(page, 'Exported 7 records. The export is complete.');
    await accessible(page, 'a finished export');
  });

  await check(page, 'records: an export in several parts has every match once', async () => {
    await go(page, '/streams/many/records');
    const lines = (await exported('Export CSV')).trimEnd().split('\r\n');
    require(lines.length === 2501 && new Set(lines).size === 2501, `the file has ${lines.length} lines`);
    const offsets = (await exported('Export JSON Lines')).trimEnd().split('\n').map((line) => JSON.parse(line).offset);
    require(offsets.length === 2500 && offsets.every((offset, i) => offset === i), `JSON Lines begin with ${offsets.slice(0, 5)}, not with the oldest`);
  });
}

export async function usesKeys(page) {
  const rows = page.locator('.records > table > tbody > tr:not(.detail)');
  const subject = (name, field) =>
    call(page, 'RegistryService/RegisterSchema', {
      subject: name,
      source: { type: 'SCHEMA_TYPE_AVRO', text: JSON.stringify({ type: 'record', name: field, fields: [{ name: field, type: 'long' }] }) },
    });

  await check(page, 'records: a key with a schema is written, found and deleted', async () => {
    await go(page, '/streams');
    await act(page, button(page, 'Create a topic'), { Name: 'keyed', Partitions: '3' }, 'Create');
    await heading(page, '3 partitions');
    await rowOf(page, 'Partition 2').getByText('3 of 3 in sync').waitFor();
    await seen(page, 'java: as Kafka’s Java producer places them');
    await subject('keyed-key', 'id');
    await subject('keyed-value', 'total');
    await go(page, '/streams/keyed/records');
    for (const id of [1, 2, 3]) {
      const fields = { 'Records with the same key': `{"id": ${id}}`, Data: '{"total": 5}', Headers: 'trace=a' };
      await act(page, button(page, 'Put a record'), fields, 'Put');
      await rows.filter({ hasText: `{"id":${id}}` }).filter({ hasText: 'decoded' }).filter({ hasText: '1 header' }).waitFor();
    }
    await page.getByLabel('Key', { exact: true }).fill('{"id":2}');
    await button(page, 'Search').click();
    await seen(page, `get keyed --key '{"id":2}' --decode`);
    await act(page, button(page, 'Put a record'), { 'Value format': 'null' }, 'Put');
    await rows.filter({ hasText: 'null' }).waitFor();
    const partitions = await rows.locator('td:nth-child(5)').allInnerTexts();
    require(partitions.length === 2 && partitions[0] === partitions[1], `the key's records are in the partitions ${partitions}`);
  });

  await check(page, 'records: a search goes on by itself until it is stopped', async () => {
    let steps = 0;
    let isEndless = true;
    // No step gets anywhere, as if the stream were very long.
    await page.route('**/api/search', async (route) => {
      const answer = await (await route.fetch()).json();
      steps++;
      await route.fulfill({ json: isEndless ? { ...answer, records: [], end: 'BUDGET', lookedAt: 1000, positions: answer.began } : answer });
    });
    await button(page, 'Search').click();
    await seen(page, /Searching: so far ([3-9]|\d\d+),000 records/);
    await button(page, 'Stop').click();
    isEndless = false;
    await button(page, 'Continue').click();
    await seen(page, 'The search is complete.');
    require(steps > 3 && (await rows.count()) === 2, `${steps} steps found ${await rows.count()} records`);
    await page.unrouteAll({ behavior: 'ignoreErrors' });
  });
}

export async function managesDeliveries(page) {
  await check(page, 'schemas: rejects a wrong one, creates, edits and deletes one', async () => {
    await go(page, '/schemas');
    await link(page, 'orders').waitFor();
    await accessible(page, 'the list of schemas');
    await button(page, 'Create a schema').click();
    for (const [name, columns, problem] of [['orders', 'id integer', 'already exists'], ['people', 'id intger', 'intger']]) {
      await dialog(page).getByLabel('Name').fill(name);
      await dialog(page).getByLabel('Columns').fill(columns);
      await button(dialog(page), 'Create').click();
      await dialog(page).getByRole('alert').getByText(problem).waitFor();
    }
    await dialog(page).getByLabel('Columns').fill('id integer');
    await button(dialog(page), 'Create').click();
    await heading(page, 'people');
    await act(page, button(page, 'Edit'), { Columns: 'id integer\n"<b>name</b>" {first text, last text}' }, 'Save');
    await panel(page, 'Columns').getByText('<b>name</b>').waitFor();
    await accessible(page, 'a schema');
    await act(page, button(page, 'Delete'), { 'to confirm': 'people' }, 'Delete the schema');
    await page.waitForURL(`${url}/schemas`);
  });

  await check(page, 'an Avro schema: explains an incompatible change, and shows what a version changed', async () => {
    const avro = (...fields) => JSON.stringify({ type: 'record', name: 'R', doc: '<b>doc</b>', fields });
    await go(page, '/schemas');
    await button(page, 'Create a schema').click();
    await dialog(page).getByLabel('Name').fill('shop/v1-value');
    await dialog(page).getByLabel('Format').selectOption('avro');
    await dialog(page).getByLabel('Definition').fill(avro());
    await button(dialog(page), 'Create').click();
    await panel(page, 'Version 1').getByText('<b>doc</b>').waitFor();
    await act(page, button(page, 'Check a change'), { Definition: avro({ name: 'note', type: 'string' }) }, 'Check');
    await page.getByText('field R.note is missing from version 1').waitFor();
    await act(page, button(page, 'Add a version'), { Definition: avro({ name: 'note', type: 'string', default: '' }) }, 'Save');
    await panel(page, 'Changes').locator('ins', { hasText: '"note"' }).waitFor();
    await accessible(page, 'an Avro schema');
    await page.reload();
    await button(page, 'Version 1').click();
    await panel(page, 'Changes').getByText('This is the first version.').waitFor();
    await act(page, button(page, 'Delete'), { 'to confirm': 'shop/v1-value' }, 'Delete the schema');
    await page.waitForURL(`${url}/schemas`);
  });

  await check(page, 'a delivery: lists its errors, links to their records and retries them', async () => {
    await go(page, '/deliveries');
    await link(page, 'repaired').click();
    const errors = panel(page, 'Recent errors');
    await errors.getByText('the payload is not JSON').first().waitFor();
    await accessible(page, 'a delivery with errors');
    await errors.getByRole('link').click();
    await page.locator('td.data', { hasText: 'plain text' }).waitFor();
    await page.goBack();
    const { version, spec } = await call(page, 'DeliveryService/DescribeDelivery', { name: 'repaired' });
    await call(page, 'DeliveryService/UpdateDelivery', { name: 'repaired', version, spec: { ...spec, format: 'FORMAT_TEXT' } });
    await page.reload();
    await page.getByRole('definition').getByText('Text', { exact: true }).waitFor();
    await button(errors, 'Retry all').click();
    await errors.getByText('The retry has ended: 1 delivered, 0 failed again').waitFor();
    await errors.getByText('No failed records were found.').waitFor();
  });

  await check(page, 'deliveries: a stall is shown with its reason', async () => {
    await link(page, 'Deliveries').first().click();
    await rowOf(page, 'stalled').locator('.state', { hasText: 'stalled' }).waitFor();
    await accessible(page, 'the list of deliveries');
    await link(page, 'stalled').click();
    await page.locator('p.notice.bad', { hasText: /stalled/i }).first().waitFor();
    await accessible(page, 'a stalled delivery');
  });
}

export async function seesKafkaGroups(page) {
  await check(page, 'a Kafka consumer group: its protocol, member and lag', async () => {
    const groupName = 'billing/eu #1';
    await call(page, 'KafkaGroupService/CommitOffsets', { groupName, generation: -1, offsets: [{ topicName: 'many', partition: 0, offset: 100 }] });
    await call(page, 'KafkaGroupService/ConsumerHeartbeat', {
      groupName,
      member: { memberId: 'billing-1' },
      clientId: 'billing-1',
      rebalanceTimeoutMillis: 60_000,
      topics: { names: ['many'] },
      owned: {},
    });
    await go(page, '/groups');
    await link(page, groupName).click();
    await seen(page, 'Kafka consumer group, consumer protocol');
    await page.reload();
    await panel(page, 'Workers').getByText('billing-1').waitFor();
    await page.locator('.figure', { hasText: 'records to read' }).getByText('2,400', { exact: true }).waitFor();
    await seen(page, 'from its committed offsets');
    await accessible(page, 'a Kafka consumer group');
    await panel(page, 'Partitions').getByRole('link', { name: '2,400' }).click();
    await page.locator('.records tbody tr').first().getByRole('cell', { name: 'record 100', exact: true }).waitFor();
  });
}

export async function managesTopics(page) {
  const cells = async (row) => (await row.getByRole('cell').allInnerTexts()).map((text) => text.trim());

  await check(page, 'a topic: is created with configs, and shows its address and offsets', async () => {
    await go(page, '/streams');
    await act(page, button(page, 'Create a topic'), { Name: 'prices', Partitions: '2', Configs: ' retention.ms = -1\r\n\n' }, 'Create');
    await heading(page, '2 partitions');
    await page.locator('.figure', { hasText: 'retention' }).getByText('forever').waitFor();
    await panel(page, 'Kafka').getByText(/^127\.0\.0\.1:\d+,/).waitFor();
    await rowOf(page, 'Partition 1').getByText('3 of 3 in sync').waitFor();
    // The hash of this key is in the lower half, which stays in partition 0 when it is split.
    const put = (text) => call(page, 'StreamService/PutRecord', { streamName: 'prices', partitionKey: 'a', data: btoa(text) });
    for (const text of ['p0', 'p1']) await put(text);
    await page.getByText('Shards', { exact: true }).last().click();
    await page.getByRole('img', { name: /2 open shards/ }).waitFor();
    require(!(await page.getByRole('button', { name: /^(Split|Merge|Scale)/ }).count()), 'a fixed topic can be resharded');
    await act(page, button(page, 'Add partitions'), { 'Total number': '4', 'to confirm': 'prices' }, 'Add the partitions');
    await heading(page, '4 partitions');
    for (const text of ['p2', 'p3']) await put(text);
    await rowOf(page, 'Partition 0').locator('td:nth-child(4)', { hasText: '4' }).waitFor();
    await accessible(page, 'a topic');
  });

  await check(page, 'a topic: changes and resets configs, and turns compaction on', async () => {
    const config = (name) => page.getByRole('row').filter({ has: page.getByRole('cell', { name, exact: true }) });
    await button(config('max.message.bytes'), 'Edit').click();
    await dialog(page).getByLabel('New value').fill('2 MB');
    await button(dialog(page), 'Save').click();
    await dialog(page).getByRole('alert').getByText("Invalid value '2 MB'").waitFor();
    await page.keyboard.press('Escape');
    await act(page, button(config('retention.ms'), 'Edit'), { Source: 'default', 'to confirm': 'prices' }, 'Save');
    await config('retention.ms').getByText('604800000').waitFor();
    await page.getByText('Configs that have their defaults').click();
    await act(page, button(config('min.compaction.lag.ms'), 'Edit'), { 'New value': '3600000' }, 'Save');
    await page.getByRole('group', { name: 'Topic configs', exact: true }).getByText('60 min').waitFor();
    await act(page, button(page, 'Compact'), { 'to confirm': 'prices' }, 'Change');
    await panel(page, 'Settings').getByText('on, keeps the latest record of each key').waitFor();
    await page.getByRole('columnheader', { name: 'Records, at most' }).first().waitFor();
  });

  await check(page, 'records: from an offset, across the shards of a partition', async () => {
    await go(page, '/streams/prices/records?start=offset&partition=0&offset=1');
    const rows = page.locator('.records > table > tbody > tr:not(.detail)');
    await rows.nth(2).waitFor();
    const found = await Promise.all((await rows.all()).map(async (row) => (await cells(row)).filter((_, i) => i === 2 || i > 3).join(' ')));
    require(found.join() === 'p1 0 1,p2 0 2,p3 0 3', `the records are ${found}`);
    await accessible(page, 'records from an offset');
    for (const [offset, problem] of [['5', 'whose next offset is 4'], ['1,000', 'without separators']]) {
      await page.getByRole('textbox', { name: 'Offset' }).fill(offset);
      await button(page, 'Search').click();
      await page.getByRole('alert').getByText(problem).waitFor();
    }
  });

  await check(page, 'a Kafka consumer group: a partition without an offset is unread until one is set', async () => {
    await call(page, 'KafkaGroupService/CommitOffsets', { groupName: 'pricing', generation: -1, offsets: [{ topicName: 'prices', partition: 1, offset: 0 }] });
    await go(page, '/groups/pricing');
    const first = panel(page, 'Partitions').locator('tbody tr').first();
    await first.getByText('none').waitFor();
    await link(first, '4').waitFor();
    await act(page, button(first, 'Set'), { 'Next offset': '3', 'to confirm': 'pricing' }, 'Set the offset');
    await link(first, '1').waitFor();
    await accessible(page, 'a stopped Kafka consumer group');
  });
}
