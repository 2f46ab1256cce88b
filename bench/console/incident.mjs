// An incident that nobody watches. Three nodes of samples/Scores with logins serve 100 requests a second. First 5% of one
// shard's requests fail. Then the node that leads the store is killed, so an instance and a member go at once. Later,
// Chromium opens the console of another node, and the script prints what it shows beside what the callers saw.
//
//   node bench/console/incident.mjs DIRECTORY [SECONDS]     writes pictures there; opens the console after 600 s
//
// Needs Linux and Chromium. Builds nothing: it uses the programs and the Playwright that ./test.sh --all has built.
// APP names another build of the application.
import { execFileSync, execSync, spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, openSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';

const root = `${import.meta.dirname}/../..`;
const app = process.env.APP ?? `${root}/samples/Scores/bin/Release/net11.0/Scores`;
const [pictures, later = 600] = process.argv.slice(2);
const [port, folder, nodes] = [+(process.env.PORT ?? 23900), mkdtempSync(`${tmpdir()}/divvy-incident-`), new Map()];
process.on('exit', () => {
    nodes.forEach(node => node.kill('SIGKILL'));
    rmSync(folder, { recursive: true, maxRetries: 5 });
});
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));

const divvy = (...line) => execFileSync(`${root}/src/Divvy.Cli/bin/Release/net11.0/divvy`, line, { encoding: 'utf8' }).trim();
const token = divvy('users', 'add', 'ops', '--role', 'admin', '--file', `${folder}/users.json`);
const admin = number => `http://127.0.0.1:${port + 20 + number}`;
const get = (number, path) => fetch(`${admin(number)}/${path}`, { headers: { authorization: `Bearer ${token}` } }).then(one => one.text());
const score = (number, key) => fetch(`http://127.0.0.1:${port + number}/players/${key}/score`, { method: 'POST', signal: AbortSignal.timeout(2000) })
    .then(async response => (await response.text(), response), () => null);

async function until(condition) {
    for (const end = Date.now() + 120000; !await condition().catch(() => false); await sleep(100))
        if (Date.now() > end) throw new Error(`not within two minutes: ${condition}`);
}

async function start(number) {
    const log = openSync(`${folder}/${number}.log`, 'a');
    const settings = {
        Name: `game-${number}`, Address: `127.0.0.1:${port + 10 + number}`, Peers: [1, 2, 3].map(one => `127.0.0.1:${port + 10 + one}`),
        Admin: `127.0.0.1:${port + 20 + number}`, DataDirectory: `${folder}/${number}`, 'Access:UsersFile': `${folder}/users.json`,
    };
    const flags = Object.entries(settings).map(([name, value]) => `--Divvy:Node:${name}=${value}`);
    nodes.set(number, spawn(app, [`--urls=http://127.0.0.1:${port + number}`, '--Logging:LogLevel:Default=Warning', ...flags], { stdio: ['ignore', log, log] }));
    await until(async () => (await score(number, 'first')).ok);
}

// Calls the nodes at a fixed rate, each request with a timeout of two seconds.
function load(targets, perSecond, keyOf) {
    const seen = { sent: 0, failed: 0 };
    const began = performance.now();
    seen.timer = setInterval(() => {
        for (; seen.sent < (performance.now() - began) * perSecond / 1000; seen.sent++)
            score(targets[seen.sent % targets.length], keyOf(seen.sent)).then(response => seen.failed += response?.ok ? 0 : 1);
    }, 10);
    return seen;
}

async function open(number) {
    const { chromium } = createRequire(import.meta.url)(`${root}/test/Divvy.WebConsole.Tests/bin/Release/net11.0/.playwright/package`);
    const browser = await chromium.launch({
        executablePath: execSync('command -v chromium').toString().trim(),
        args: ['--disable-gpu', '--disable-lcd-text', '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1'],
    });
    const page = await browser.newPage({ viewport: { width: 1280, height: 800 } });
    await page.goto(`${admin(number)}/console/`);
    await page.getByLabel('Token').fill(token);
    await page.keyboard.press('Enter');
    await page.locator('[data-live]').waitFor();
    return { browser, page };
}

async function show(page, name, part) {
    await part.waitFor();
    await sleep(1500);
    await page.screenshot({ path: `${pictures}/${name}.png` });
    console.log(`${name}: ${(await part.innerText()).replace(/\s+/g, ' ')}`);
}

// A value that is no number makes each request for its key throw.
async function failOneShard(watched, targets) {
    const { browser, page } = await open(watched);
    const shardOf = async key => (await score(watched, key)).headers.get('divvy-shard');
    const [shard, neighbours] = [await shardOf('broken'), []];
    for (let number = 0; neighbours.length < 3; number++)
        if (await shardOf(`near-${number}`) === shard) neighbours.push(`near-${number}`);
    divvy('values', 'set', 'broken', '"text"', '-n', 'game', '--server', admin(watched), '--token', token);
    let isBroken = false;
    // With its part of the other load, the shard gets 40 requests a second, and 2 fail.
    const extra = load(targets, 35, sent => isBroken && sent % 35 % 17 === 1 ? 'broken' : neighbours[sent % 3]);
    await sleep(20000);
    const began = (isBroken = true, performance.now());
    await page.locator('.verdict h2', { hasText: `shard ${shard} at game-` }).waitFor();
    console.log(`the overview named shard ${shard} and its instance after ${((performance.now() - began) / 1000).toFixed(1)} s`);
    await sleep(15000);
    await show(page, 'errors', page.locator('.verdict h2'));
    clearInterval(extra.timer);
    await browser.close();
    await sleep(20000);
}

mkdirSync(pictures, { recursive: true });
await Promise.all([1, 2, 3].map(start));
await until(async () => JSON.parse(await get(1, 'api/v1/namespaces/game/instances')).filter(one => one.shards > 4).length === 3);
await until(async () => JSON.parse(await get(1, 'api/v1/safety')).answer === 'yes');
const leads = await Promise.all([1, 2, 3].map(async number => /^etcd_server_is_leader 1/m.test(await get(number, 'metrics'))));
const victim = leads.indexOf(true) + 1;
const survivors = [1, 2, 3].filter(number => number !== victim);
const seen = load(survivors, 100, () => `player-${Math.floor(1000 * Math.random())}`);
await failOneShard(survivors[0], survivors);

const [failedBefore, killedAt] = [seen.failed, new Date()];
const owned = JSON.parse(await get(victim, `api/v1/namespaces/game/shards?instance=game-${victim}`)).map(one => one.id);
nodes.get(victim).kill('SIGKILL');
await sleep(Math.min(60000, 500 * later));
console.log(`killed game-${victim} at ${killedAt.toISOString()}, with shards ${owned.join(' ')}; callers saw ${seen.failed - failedBefore} failures`);
await start(victim);
await sleep(Math.max(0, 1000 * later - (Date.now() - killedAt)));

// At the node that was killed, which has copied the history from the others.
const { browser, page } = await open(victim);
const incidents = page.getByLabel('Incidents in the last day');
await show(page, 'overview', incidents);
await incidents.locator('a.instance').first().click();
await show(page, 'gone', page.locator('main:has(input[name=session])'));
await page.getByRole('link', { name: 'History', exact: true }).click();
await page.getByRole('link', { name: 'Hour' }).click();
await show(page, 'history', page.getByLabel('What happened'));
await page.getByRole('link', { name: 'Instances', exact: true }).click();
await show(page, 'instances', page.getByLabel('Gone in the last day'));
await browser.close();
process.exit();
