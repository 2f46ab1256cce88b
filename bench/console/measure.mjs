// Measures the console on a real server: its start, first paints, frame times, and what viewers cost the server.
//
//   node bench/console/measure.mjs                  100,000 shards on 20 instances, windows of 15 s
//   node bench/console/measure.mjs 10000 5          so many shards, windows of so many seconds
//   node bench/console/measure.mjs start OTHER      time to ready and idle memory, beside another build of divvy
//
// Two cores cannot move 2,500 shards a second beside a browser, so the 10,000 events a second are written to the store by
// this script, as a server would write them. One real move every 3 s keeps the map changing.
// Needs Linux and Chromium. Builds nothing: it uses the command and the Playwright that ./test.sh --all has built.
// PROGRAM names another build of the command, such as a published one.
import { execSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { setTimeout as sleep } from 'node:timers/promises';

const root = `${import.meta.dirname}/../..`;
const divvy = process.env.PROGRAM ?? `${root}/src/Divvy.Cli/bin/Release/net11.0/divvy`;
const port = +(process.env.PORT ?? 23890);
const [listen, http] = [`127.0.0.1:${port}`, `127.0.0.1:${port + 1}`];
const children = [];
process.on('exit', () => children.forEach(child => child.kill('SIGKILL')));
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));

const run = (program, line) => children[children.push(spawn(program, line.split(' '), { stdio: 'ignore' })) - 1];
const get = path => fetch(`http://${http}/${path}`).then(answer => answer.text(), () => '');
const post = (url, body) => fetch(url, { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) })
    .then(async answer => (await answer.text(), answer.ok));
const quantile = (values, part) => values.toSorted((a, b) => a - b)[Math.floor((values.length - 1) * part)].toFixed(1);
const cpuMs = ({ pid }) => readFileSync(`/proc/${pid}/stat`, 'utf8').split(' ').slice(13, 15).reduce((sum, ticks) => sum + 10 * ticks, 0);
const memoryMb = ({ pid }) => readFileSync(`/proc/${pid}/status`, 'utf8').match(/VmRSS:\s+(\d+)/)[1] / 1024;

async function until(path, text, pauseMs) {
    for (const end = Date.now() + 120000; !(await get(path)).includes(text); await sleep(pauseMs))
        if (Date.now() > end) throw new Error(`${path} never said ${text}`);
}

async function serve(program, shards) {
    const server = run(program, `server --listen ${listen} --http ${http} --namespace big --shards ${shards} --session-ttl 60s`);
    await until('ready', 'ok', 20);
    return server;
}

async function compareStarts(other) {
    const rows = [divvy, other].map(program => ({ program, times: [], sizes: [] }));
    for (let round = 0; round < 7; round++) {
        for (const { program, times, sizes } of rows) {
            const began = performance.now();
            const server = await serve(program, 20);
            times.push(performance.now() - began);
            await sleep(700);
            sizes.push(memoryMb(server));
            server.kill('SIGKILL');
            await once(server, 'exit');
        }
    }
    for (const { program, times, sizes } of rows)
        console.log(`ready in ${quantile(times, 0.5)} ms, ${quantile(sizes, 0.5)} MB (medians of 7): ${program}`);
}

// Returns how many events a second were written.
function stir(shards) {
    const began = Date.now();
    let [batches, written, moves] = [0, 0, 0];
    setInterval(() => {
        for (; batches < (Date.now() - began) / 10; batches++) {
            const time = new Date().toISOString();
            const events = Array.from({ length: 100 }, (_, i) => ({
                kind: ['prepare', 'yield', 'flip', 'serve'][i % 4], shard: `${(batches * 25 + (i >> 2)) % shards}`, time, reason: 'bench',
                from: `instance-${1 + (i >> 2) % 20}/1`, to: `instance-${1 + batches % 20}/1`,
            }));
            const key = btoa(`/shard-distributor/events/big/${`${(began + 10 * batches) * 1000}`.padStart(20, '0')}-bench`);
            post(`http://${listen}/v3/kv/put`, { key, value: btoa(JSON.stringify({ server: 'bench', events })) })
                .then(isDone => written += isDone ? 100 : 0);
        }
    }, 50);
    setInterval(() => post(`http://${http}/api/v1/namespaces/big/shards/0/move`, { to: `instance-${1 + moves++ % 2}` }), 3000);
    return () => Math.round(1000 * written / (Date.now() - began));
}

// While the pointer sweeps over the drawing, which makes the map draw itself in every frame.
const frameTimes = (page, seconds) => page.locator('canvas').first().evaluate((canvas, seconds) => new Promise(resolve => {
    const [times, box] = [[], canvas.getBoundingClientRect()];
    requestAnimationFrame(function frame(now) {
        canvas.dispatchEvent(new MouseEvent('mousemove', { clientX: box.x + times.push(now) * 3 % box.width, clientY: box.y + 20 }));
        if (now - times[0] < 1000 * seconds) requestAnimationFrame(frame);
        else resolve(times.slice(1).map((time, i) => time - times[i]));
    });
}), seconds);

async function measure(shards, seconds) {
    const { chromium } = createRequire(import.meta.url)(`${root}/test/Divvy.WebConsole.Tests/bin/Release/net11.0/.playwright/package`);
    const server = await serve(divvy, shards);
    run(divvy, `client --server http://${listen} --namespace big --clients 20 --duration 0s`);
    const browser = await chromium.launch({
        executablePath: execSync('command -v chromium').toString().trim(),
        args: ['--disable-gpu', '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1'],
    });
    await until('metrics', `phase="stable"} ${shards}`, 500);
    await sleep(3000);

    // Each in a browser's context of its own, so with an empty cache.
    async function open(screen, label) {
        const page = await browser.newPage({ viewport: { width: 1280, height: 800 } });
        await page.goto(`http://${http}/console/${screen}`);
        await page.locator('[data-live]').waitFor();
        const [live, paint] = await page.evaluate(async () => [performance.now(), await new Promise(resolve =>
            new PerformanceObserver(list => list.getEntriesByName('first-contentful-paint').forEach(entry => resolve(entry.startTime)))
                .observe({ type: 'paint', buffered: true }))]);
        const [asked, answered] = await page.evaluate(() => performance.getEntriesByType('navigation').flatMap(one => [one.requestStart, one.responseEnd]));
        if (label) console.log(`${label}: first paint ${Math.round(paint)} ms, interactive ${Math.round(live)} ms, the server's page ${Math.round(answered - asked)} ms`);
        return page;
    }

    await (await open('', "the server's first visitor")).close();
    const rate = stir(shards);
    const screens = ['', 'map', 'moves', 'instances', 'instance?id=instance-1', 'hot', 'plan', 'store'];
    await sleep(3000);
    for (const screen of screens) {
        const page = await open(screen, `/${screen}`);
        if (screen === 'map' || screen === 'moves') {
            const times = await frameTimes(page, seconds / 2);
            console.log(`  frames: median ${quantile(times, 0.5)} ms, p95 ${quantile(times, 0.95)}, p99 ${quantile(times, 0.99)}, longest ${quantile(times, 1)}`);
        }
        if (screen === 'map' && process.env.PICTURE) await page.screenshot({ path: process.env.PICTURE });
        await page.close();
    }
    for (const watched of [[], ['map'], [], screens, []]) {
        const pages = await Promise.all(watched.map(screen => open(screen)));
        const before = cpuMs(server);
        await sleep(1000 * seconds);
        console.log(`${watched.length} viewers: the server uses ${((cpuMs(server) - before) / seconds / 10).toFixed(1)} % of a core`);
        await Promise.all(pages.map(page => page.close()));
    }
    console.log(`${shards} shards, ${rate()} events a second`);
    await browser.close();
}

const [first = 100000, second = 15] = process.argv.slice(2);
await (first === 'start' ? compareStarts(second) : measure(+first, +second));
process.exit();
