// Three tabs are in the middle of a search, Live and an export when servers stop. ConsoleFailoverIT.java stops them.
import { readFileSync } from 'node:fs';
import { backstage, browser, button, check, go, heading, require, seen, tab, visitor } from './browser.mjs';

const searcher = await visitor();
const [follower, exporter] = [await tab(searcher.context()), await tab(searcher.context())];
const data = (page) => page.locator('.records td.data');
const hasRows = (page, count) => data(page).nth(count - 1).waitFor();

async function hasEachOnce(page, count) {
  await hasRows(page, count);
  const texts = await data(page).allInnerTexts();
  require(texts.length === count && new Set(texts).size === count, `${texts.length} rows show ${new Set(texts).size} records`);
}

/** Waits until the search has paused or ended, and returns its number of rows. A slow server makes its pages uneven. */
async function searched(before) {
  await hasRows(searcher, before + 1);
  await seen(searcher, /Searched [\d,]+ records/);
  const count = await data(searcher).count();
  await hasEachOnce(searcher, count);
  return count;
}
let rows = 0;

/** The export's second and third parts wait at these. A part has at most 1,000 records. */
const gates = [Promise.withResolvers(), Promise.withResolvers()];
let parts = 0;
await exporter.route('**/api/export', async (route) => {
  await gates[parts - 1]?.promise;
  const response = await route.fetch({ timeout: 0 });
  if (response.ok() && (await response.json()).count) parts++;
  await route.fulfill({ response });
});
let download;

await check(searcher, 'a search, Live and an export begin', async () => {
  await go(searcher, `/streams/orders/records?${new URLSearchParams({ start: 'oldest', text: 'record 2' })}`);
  rows = await searched(0);
  await go(follower, '/streams/orders/records');
  await button(follower, 'Live').click();
  await seen(follower, 'Waiting for the next record');
  await go(exporter, '/streams/orders/records?start=oldest&text=record');
  download = exporter.waitForEvent('download', { timeout: 600_000 });
  download.catch(() => {});
  await button(exporter, 'Export JSON Lines').click();
  await seen(exporter, /Exporting: [1-9]/);
});

await check(searcher, 'they go on when the leaders of a shard and of the controllers are lost', async () => {
  const progress = await exporter.getByText('Exporting:').innerText();
  await backstage('loseLeaders');
  gates[0].resolve();
  await button(searcher, 'Continue').click();
  await backstage('write');
  rows = await searched(rows);
  await hasEachOnce(follower, 10);
  await exporter.getByText('Exporting:').filter({ hasNotText: progress }).waitFor();
});

await check(searcher, 'without a majority, they say that they are interrupted', async () => {
  await backstage('loseMajority');
  gates[1].resolve();
  await button(searcher, 'Continue').click();
  for (const page of [searcher, follower, exporter]) {
    await seen(page, 'is interrupted, and will continue');
    const text = await page.locator('main').innerText();
    require(!/is complete|No record matches|deadline exceeded/.test(text), `the page says ${text.slice(0, 600)}`);
  }
});

await check(searcher, 'when a server returns, they end with every record once', async () => {
  await backstage('recover');
  // Of the numbers below 2,500, 1 + 10 + 100 + 500 begin with 2.
  while ((rows = await searched(rows)) < 611) await button(searcher, 'Continue').click();
  if (await button(searcher, 'Continue').count()) await button(searcher, 'Continue').click();
  await seen(searcher, 'The search is complete.');
  await hasEachOnce(searcher, 611);
  await seen(exporter, 'Exported 2,500 records. The export is complete.');
  const lines = readFileSync(await (await download).path(), 'utf8').trimEnd().split('\n');
  require(lines.length === 2500 && new Set(lines).size === 2500, `the file has ${lines.length} lines`);
  await backstage('write');
  await hasEachOnce(follower, 20);
  for (const page of [searcher, follower, exporter]) {
    require(!(await page.getByText(/interrupted|left out/).count()), `${page.url()} still warns`);
  }
  await searcher.getByRole('link', { name: 'orders', exact: true }).click();
  await heading(searcher, '6 open shards');
});
await browser.close();
