// Uses the console in Chromium for suite.py: node browse.js CONSOLE_URL repair|time
const { chromium } = require(process.env.PLAYWRIGHT);
const [root, scenario] = process.argv.slice(2);

const see = (page, text) => page.locator('main').getByText(text).first().waitFor({ timeout: 60_000 });
const picture = (page, name) => process.env.PICTURES && page.screenshot({ path: `${process.env.PICTURES}/${name}.png`, fullPage: name.startsWith('large') });

async function repair(page) {
    await see(page, 'are parked');
    await picture(page, 'parked-overview');
    await page.getByRole('link', { name: /are parked\.$/ }).click();
    await see(page, 'The payment provider responded with 503');
    console.log('the cause is shown after 1 click');
    await picture(page, 'entities');
    await page.getByRole('button', { name: 'Retry all' }).click();
    await see(page, 'Each runs once more');
    await picture(page, 'retry-all');
    await page.getByRole('button', { name: 'Confirm' }).click();
    await see(page, 'Nothing is parked, waiting or overdue');
    console.log('all are retried after 3 clicks');
    return true;
}

/** From following a link until the data is on the screen. The first round includes the compilation of each page. */
async function time(page) {
    const screens = [
        ['entities', 'entities', 'The payment provider responded with 503'],
        ['entity', 'entity?class=Invoice&key=7', 'Read from the owner at'],
        ['values', 'values', 'In the order of their keys'],
        ['filter', 'entities?state=parked&cause=System.Net.Http.HttpRequestException', 'Attempt 1 failed'],
        ['storage', 'storage', 'Fullest shard'],
        ['overview', '', 'Parked work does not run'],
    ];
    let slowest = 0;
    for (const round of ['first', 'second', 'third']) {
        const times = [];
        for (const [name, path, text] of screens) {
            const start = performance.now();
            await page.evaluate(url => Blazor.navigateTo(url), root + path);
            await see(page, text);
            const elapsed = Math.round(performance.now() - start);
            slowest = Math.max(slowest, elapsed);
            times.push(`${name} ${elapsed}`);
            if (round === 'third')
                await picture(page, `large-${name}`);
        }
        console.log(`${round} visit, in ms: ${times.join(', ')}`);
    }
    return slowest < 1000;
}

(async () => {
    const browser = await chromium.launch({ executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium' });
    try {
        const page = await browser.newPage({ viewport: { width: 1280, height: 800 } });
        await page.goto(root);
        await page.locator('#console:not([inert]) [data-live]').waitFor();
        process.exitCode = await { repair, time }[scenario](page) ? 0 : 1;
    } finally {
        await browser.close();
    }
})();
