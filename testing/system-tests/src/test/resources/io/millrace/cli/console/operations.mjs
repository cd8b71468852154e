// Checks the reset of a group, ACLs and passwords. Each check creates what it needs.
import { readFileSync } from 'node:fs';
import { accessible, act, button, check, dialog, go, panel, require, seen } from './browser.mjs';
import { call } from './data.mjs';

const cells = async (row) => (await row.getByRole('cell').allInnerTexts()).map((text) => text.trim()).join('|');

export async function resetsAKafkaGroup(page) {
  await check(page, 'a Kafka consumer group: previews a reset, makes it and undoes it', async () => {
    const groupName = 'rewound';
    await call(page, 'KafkaGroupService/CommitOffsets', { groupName, generation: -1, offsets: [{ topicName: 'many', partition: 0, offset: 100 }] });
    await go(page, `/groups/${groupName}`);
    const committed = (offset) => panel(page, 'Partitions').locator('td:nth-child(3)', { hasText: new RegExp(`^${offset} `) }).waitFor();
    await button(page, 'Reset').click();
    await dialog(page).getByText('skips 0 records and repeats 100').waitFor();
    await dialog(page).getByLabel('to confirm').fill(groupName);
    await dialog(page).getByLabel('Start at').selectOption('AT_TIMESTAMP');
    await dialog(page).getByText('Enter a time').waitFor();
    require(await button(dialog(page), 'Reset the consumer group').isDisabled(), 'a reset is possible without its preview');
    await dialog(page).getByLabel(/^Time \(/).fill('2206-05-17T10:05');
    await dialog(page).getByLabel('Compare it with').selectOption('timestamp');
    await dialog(page).getByText('is in the future, so the group skips every record with an earlier timestamp').waitFor();
    const preview = await cells(dialog(page).locator('tbody tr'));
    require(preview === 'many|0|100|2500|2500|2,400|0', `the preview is ${preview}`);
    await dialog(page).getByText(/group reset rewound --to 2206-05-1\S+ --by timestamp/).waitFor();
    await accessible(page, 'the preview of a reset');
    await button(dialog(page), 'Reset the consumer group').click();
    await panel(page, 'Last reset').waitFor();
    const result = await cells(panel(page, 'Last reset').locator('tbody tr'));
    require(result === preview, `the result is ${result}`);
    await committed(2500);

    // The way back outlasts a link and a reload.
    await panel(page, 'Partitions').getByRole('link', { name: 'many' }).click();
    await panel(page, 'Settings').waitFor();
    await page.goBack();
    await page.reload();
    const download = page.waitForEvent('download');
    await button(page, 'Save the old offsets').click();
    const saved = JSON.stringify(JSON.parse(readFileSync(await (await download).path(), 'utf8')));
    const expected = '{"name":"rewound","offsets":[{"topic":"many","partition":0,"oldOffset":"100","streamId":"ID"}]}';
    require(saved.replace(/"streamId":"\d+"/, '"streamId":"ID"') === expected, `the file has ${saved}`);
    await act(page, button(page, 'Undo'), {}, 'Undo the reset');
    await committed(100);
  });
}

export async function managesAclsAndPasswords(page) {
  await check(page, 'access: a new user has no policy, and gets ACLs and a password', async () => {
    await go(page, '/access');
    await act(page, button(page, 'Create a user'), { Name: 'kim' }, 'Create');
    const user = panel(page, 'Users').getByRole('row', { name: /^kim / });
    const shows = (text) => panel(page, 'Users').getByRole('row', { name: new RegExp(`^kim ${text} `) }).waitFor();
    await shows('none 0 none');

    const create = (fields) => act(page, button(page, 'Create an ACL'), fields, 'Create');
    await create({ Principal: 'kim', 'Resource name': '<b>shop</b>' });
    await create({ Principal: 'kim', 'Resource name': '<b>shop</b>', Match: 'PREFIXED' });
    await create({ Principal: 'kym', Effect: 'DENY', 'Resource type': 'CLUSTER', Operation: 'ALTER_CONFIGS' });
    await shows('none 2 none');
    const acl = (name) => panel(page, 'ACLs').getByRole('row', { name });
    await acl('User:kym unknown user Deny AlterConfigs The cluster').waitFor();
    await button(page, 'Create an ACL').click();
    await dialog(page).getByLabel('Principal').fill('kim');
    await dialog(page).getByLabel('Resource name').fill('shop.*');
    await button(dialog(page), 'Create').click();
    await seen(page, 'would match only itself');
    await page.keyboard.press('Escape');

    await button(user, 'Set password').click();
    await dialog(page).getByLabel('New password').fill('correct hörse');
    await dialog(page).getByLabel('Repeat it').fill('correct horse');
    await button(dialog(page), 'Set the password').click();
    await seen(page, 'The two passwords differ');
    await dialog(page).getByLabel('Repeat it').fill('correct hörse');
    require(!(await dialog(page).locator('.command').innerText()).includes('correct'), 'the command line shows the password');
    await button(dialog(page), 'Set the password').click();
    await shows('none 2 set');
    await accessible(page, 'users with ACLs');

    await act(page, button(acl('Topic <b>shop</b>'), 'Delete'), {}, 'Delete the ACL');
    await shows('none 1 set');
    await acl('Topics that start with <b>shop</b>').waitFor();
    await act(page, button(page.getByRole('row', { name: /^guest / }), 'Set password'), { 'New password': 'temporary', 'Repeat it': 'temporary' }, 'Set the password');
    await act(page, button(page.getByRole('row', { name: /^guest / }), 'Delete password'), { 'to confirm': 'guest' }, 'Delete the password');
    await page.getByRole('row', { name: /^guest ReadOnly 0 none / }).waitFor();
  });
}
