// The browser, and the helpers that the checks of the console share.
import { readFileSync } from 'node:fs';
import { chromium } from 'playwright-core';

export const task = JSON.parse(process.argv[2]);
const { url, executable } = task;
const axe = readFileSync('node_modules/axe-core/axe.min.js', 'utf8');

export const browser = await chromium.launch({
  executablePath: executable,
  args: [
    '--disable-gpu',
    '--disable-quic',
    '--no-first-run',
    '--disable-background-networking',
    '--disable-component-update',
    '--disable-sync',
    // Otherwise, every visit to about:blank starts a process.
    '--disable-site-isolation-trials',
  ],
});

/** Somebody with a browser; `cookies` of somebody who has signed in. */
export async function visitor({ cookies = [], ...options } = {}) {
  // axe-core is not of the console: the content policy would keep it out. The identity provider has a certificate of its own.
  const context = await browser.newContext({
    viewport: { width: 1280, height: 800 },
    locale: 'en-GB',
    bypassCSP: true,
    ignoreHTTPSErrors: true,
    ...options,
  });
  context.setDefaultTimeout(120_000);
  await context.addCookies(cookies);
  return tab(context);
}

export async function tab(context) {
  const page = await context.newPage();
  page.failures = [];
  page.on('pageerror', (error) => page.failures.push(error.message));
  return page;
}

export async function check(page, name, run) {
  let problem = '';
  const start = Date.now();
  try {
    await run();
    problem = page.failures.splice(0).join('; ');
  } catch (error) {
    problem = `${error.message} (on ${page.url()}: ${(await page.locator('body').innerText().catch(() => '')).slice(0, 1500)})`;
  }
  console.log(JSON.stringify({ name, millis: Date.now() - start, problem }));
  if (problem) {
    await page.keyboard.press('Escape').catch(() => {});
  }
}

export function require(condition, what) {
  if (!condition) throw new Error(what);
}

/** Opens a page, for which one request has to do. */
export async function go(page, path) {
  // Where it is now, it may be about to ask again.
  await page.goto('about:blank');
  const asked = [];
  const note = (request) => request.url().startsWith(`${url}/api/`) && asked.push(request.url());
  page.on('request', note);
  const answer = page.waitForResponse((response) => response.url().startsWith(`${url}/api/`));
  await page.goto(url + path);
  await answer;
  page.off('request', note);
  require(asked.length === 1, `${path} asks for ${asked.join(' and ')}`);
}

export const button = (within, name) => within.getByRole('button', { name, exact: true });
export const panel = (page, name) => page.getByRole('region', { name, exact: true });
export const dialog = (page) => page.getByRole('dialog');
export const seen = (page, text) => page.getByText(text).first().waitFor();
export const heading = (page, name) => page.getByRole('heading', { name }).waitFor();

export async function signIn(page, { id, secret }) {
  await page.getByRole('textbox', { name: 'Access key', exact: true }).fill(id);
  await page.getByLabel('Secret').fill(secret);
  await button(page, 'Sign in').click();
}

/** Opens the window of a button, fills it in, and sends it. */
export async function act(page, opener, fields, submit) {
  await opener.click();
  for (const [label, value] of Object.entries(fields)) {
    const field = dialog(page).getByLabel(label);
    if ((await field.evaluate((element) => element.tagName)) === 'SELECT') await field.selectOption(value);
    else await field.fill(value);
  }
  require((await dialog(page).locator('.command code').innerText()).startsWith('millrace '), 'the window shows no command line');
  await button(dialog(page), submit).click();
  await dialog(page).waitFor({ state: 'detached' });
}

/** Nothing that axe-core finds, and nothing that has to be scrolled sideways. */
export async function accessible(page, where, rules) {
  await page.evaluate(axe);
  // All rows are alike, and each costs axe-core time.
  const rest = await page.addStyleTag({ content: 'tbody tr:nth-child(n+5) { display: none !important }' });
  const { violations } = await page.evaluate(
    (runOnly) => axe.run({ resultTypes: ['violations'], preload: false, ...(runOnly && { runOnly }) }),
    rules,
  );
  await rest.evaluate((style) => style.remove());
  require(!violations.length, `${where}: ${violations.map((one) => `${one.id} at ${one.nodes[0].target}`).join(', ')}`);
  const isWide = await page.evaluate(() => document.documentElement.scrollWidth > innerWidth);
  require(!isWide, `${where} is wider than the window`);
}

/** Runs one of the actions that the test has offered, see BrowserScript.java. */
export async function backstage(name) {
  const answer = await fetch(task.actions[name], { method: 'POST', headers: { 'x-millrace-attempt': '1' }, body: '{}' });
  require(answer.ok, `${name}: ${await answer.text()}`);
}

/** Requires that no table is cut off on a phone, and leaves pictures of both widths in target/pictures. */
export async function fitsAPhone(page, name) {
  const desktop = page.viewportSize();
  const fullPage = !(await dialog(page).count());
  await page.screenshot({ path: `${task.target}/pictures/${name}.png`, fullPage });
  await page.setViewportSize({ width: 390, height: 844 });
  try {
    await page.screenshot({ path: `${task.target}/pictures/${name}-phone.png`, fullPage });
    const cut = await page.locator('html, dialog, .scroll').evaluateAll((all) => all.filter((one) => one.scrollWidth > one.clientWidth + 1).map((one) => one.ariaLabel ?? one.tagName));
    require(!cut.length, `${name}: ${cut} is cut off on a phone`);
  } finally {
    await page.setViewportSize(desktop);
  }
}
