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

/** The export's second and third parts wait for these. */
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
  await hasEachOnce(searcher, 100);
  await go(follower, '/streams/orders/records');
  await button(follower, 'Live').click();
  await seen(follower, 'Waiting for the next record');
  await go(exporter, '/streams/orders/records?start=oldest&text=record');
  download = exporter.waitForEvent('download', { timeout: 600_000 });
  download.catch(() => {});
  await button(exporter, 'Export JSON Lines').click();
  await seen(exporter, 'Exporting: 1,000 matches');
});

await check(searcher, 'they go on when the leader of the controllers and of a shard is lost', async () => {
  await backstage('loseLeader');
  gates[0].resolve();
  await button(searcher, 'Continue').click();
  await backstage('write');
  await hasEachOnce(searcher, 200);
  await hasEachOnce(follower, 10);
  await seen(exporter, /Exporting: 2,\d+ matches/);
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
  for (const count of [300, 400, 500, 600]) {
    await hasRows(searcher, count);
    await button(searcher, 'Continue').click();
  }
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
