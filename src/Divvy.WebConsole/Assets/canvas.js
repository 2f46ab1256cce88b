// Three elements that draw what their attributes say (Boards/CanvasJson.cs), in the colours of console.css.
const dark = matchMedia('(prefers-color-scheme: dark)');
const clock = ms => new Date(ms).toISOString().slice(11, 19);
const make = (tag, part, parent) => parent.appendChild(Object.assign(document.createElement(tag), { part }));

class Drawing extends HTMLElement {
    static observedAttributes = ['data', 'unit', 'src', 'by', 'only', 'chosen'];
    frame = make('div', 'frame', this.attachShadow({ mode: 'open' }));
    canvas = make('canvas', 'canvas', this.frame);
    redraw = () => this.due ??= requestAnimationFrame(() => {
        this.due = null;
        this.styles = getComputedStyle(this);
        if (this.data && this.frame.clientWidth) this.draw(this.data, this.frame.clientWidth);
    });
    sizes = new ResizeObserver(this.redraw);

    connectedCallback() {
        this.sizes.observe(this.frame);
        dark.addEventListener('change', this.redraw);
    }

    disconnectedCallback() {
        this.sizes.disconnect();
        dark.removeEventListener('change', this.redraw);
    }

    attributeChangedCallback(name, _, value) {
        if (name === 'data') this.data = JSON.parse(value);
        this.redraw();
    }

    colour(name) {
        return this.styles.getPropertyValue(typeof name === 'number' ? `--c${name % 12}` : `--${name}`);
    }

    go(name, value) {
        Blazor.navigateTo(`${this.getAttribute('link')}&${name}=${encodeURIComponent(value)}`);
    }

    begin(width, height) {
        Object.assign(this.canvas, { width: width * devicePixelRatio, height: height * devicePixelRatio });
        this.canvas.style.height = `${height}px`;
        this.pen = this.canvas.getContext('2d');
        this.pen.scale(devicePixelRatio, devicePixelRatio);
        return Object.assign(this.pen, { font: `11px ${this.styles.fontFamily}`, textBaseline: 'middle', lineJoin: 'round' });
    }

    line(colour, lineWidth, points) {
        Object.assign(this.pen, { strokeStyle: this.colour(colour), lineWidth, lineCap: 'round' }).beginPath();
        for (const [x, y] of points) this.pen.lineTo(x, y);
        this.pen.stroke();
    }

    dot(colour, x, y, radius) {
        Object.assign(this.pen, { fillStyle: this.colour(colour) }).beginPath();
        this.pen.arc(x, y, radius, 0, 2 * Math.PI);
        this.pen.fill();
    }

    label(text, x, y, textAlign) {
        Object.assign(this.pen, { fillStyle: this.colour('quiet'), textAlign }).fillText(text, x, y);
    }

    // Writes the times under a plot, and returns where a time is.
    axis(from, to, left, right, y) {
        const steps = Math.max(1, Math.floor((right - left) / 130));
        for (let i = 0; i <= steps; i++) {
            const time = from + (to - from) * i / steps;
            const day = to - from > 864e5 ? `${new Date(time).toISOString().slice(5, 10)} ` : '';
            this.label(day + clock(time), left + (right - left) * i / steps, y, i === 0 ? 'left' : i === steps ? 'right' : 'center');
        }
        return time => left + (right - left) * (time - from) / (to - from);
    }
}

function amount(value, unit) {
    const short = number => +number.toPrecision(3);
    if (unit === 's') return amount(value * 1000, 'ms');
    if (unit === 'ms') return value < 1000 ? `${short(value)} ms` : `${short(value / 1000)} s`;
    const power = Math.min(4, Math.floor(Math.log10(Math.max(1, value)) / 3));
    return `${short(value / 1000 ** power)} ${['', 'k', 'M', 'G', 'T'][power]}${{ decbytes: 'B', Bps: 'B/s' }[unit] ?? ''}`.trim();
}

const markColours = { lost: 'unserved', entities: 'unserved', election: 'activating', version: 'closing', moves: 'yielding' };

customElements.define('divvy-chart', class extends Drawing {
    constructor() {
        super();
        this.canvas.onmousemove = ({ offsetX }) => {
            const near = this.data?.frame?.marks.filter(({ time }) => Math.abs(this.x(time) - offsetX) < 6) ?? [];
            this.canvas.title = near.slice(0, 6).map(({ time, text }) => `${clock(time)} ${text}`).join('\n');
        };
        this.canvas.onclick = ({ offsetX }) => {
            if (!this.data?.frame || !this.getAttribute('link')) return;
            const { from, to } = this.data.frame;
            this.go('at', Math.round((from + (to - from) * (offsetX - this.x(from)) / (this.x(to) - this.x(from))) / 1000));
        };
    }

    // One path for all gaps, so that neighbours join without seams.
    shade({ gaps, step, to }, floor) {
        Object.assign(this.pen, { fillStyle: this.colour('line') }).beginPath();
        for (const time of gaps) this.pen.rect(this.x(time), 8, this.x(Math.min(to, time + step)) - this.x(time), floor - 8);
        this.pen.fill();
    }

    mark({ time, kind }, floor) {
        const [x, colour] = [Math.min(this.x(time), this.x(this.data.frame.to)), markColours[kind] ?? 'quiet'];
        this.pen.setLineDash([2, 4]);
        this.line(colour, 1, [[x, 4], [x, floor]]);
        this.pen.setLineDash([]);
        this.dot(colour, x, 4, 3.5);
    }

    draw({ times, series, colours, frame }, width) {
        const [pen, left, floor, end] = [this.begin(width, 130), 56, 108, frame?.to ?? times.at(-1) ?? Date.now()];
        const highest = Math.max(0, ...series.flat()) || 1;
        const top = [1, 2, 3, 4, 6, 8, 10].map(step => step * 10 ** Math.floor(Math.log10(highest))).find(step => step >= highest);
        const x = this.x = this.axis(frame?.from ?? Math.min(times[0] ?? end, end - 30000), end, left, width - 4, floor + 14);
        this.canvas.style.cursor = frame && this.getAttribute('link') ? 'zoom-in' : '';
        if (frame) this.shade(frame, floor);
        const y = value => floor - (floor - 8) * value / top + 0.5;
        for (const value of [0, top / 2, top]) {
            this.line('line', 1, [[left, y(value)], [width, y(value)]]);
            this.label(amount(value, this.getAttribute('unit')), left - 8, y(value), 'right');
        }
        // The most important last, so that they cover the others.
        for (const mark of frame?.marks.toSorted((one, other) => (one.kind === 'lost') - (other.kind === 'lost')) ?? [])
            this.mark(mark, floor);
        series.forEach((values, index) => {
            // Nothing is drawn across a time in which nothing was measured.
            const runs = [[]];
            values.forEach((value, i) => {
                if (value === null || times[i] - times[i - 1] > (frame?.step ?? 30000)) runs.push([]);
                if (value !== null) runs.at(-1).push([x(times[i]), y(value)]);
            });
            for (const run of runs.filter(run => run.length)) {
                this.dot(colours[index], ...run.at(-1), 2.5);
                this.line(colours[index], 1.75, run);
                pen.lineTo(run.at(-1)[0], floor);
                pen.lineTo(run[0][0], floor);
                pen.globalAlpha = 0.14 / series.length;
                pen.fill();
                pen.globalAlpha = 1;
            }
        });
    }
});

customElements.define('divvy-lanes', class extends Drawing {
    constructor() {
        super();
        this.canvas.onclick = ({ offsetX, offsetY }) => {
            const distance = ([x, y]) => Math.hypot(x - offsetX, y - offsetY);
            const [nearest] = this.spots.sort((one, other) => distance(one) - distance(other));
            if (nearest) this.go('at', nearest[2]);
        };
    }

    draw({ lanes, marks, at, colours }, width) {
        const pitch = lanes.length > 8 ? 20 : 30;
        const floor = lanes.length * pitch;
        const pen = this.begin(width, floor + 22);
        this.spots = [];
        if (!lanes.length) return;
        const names = lanes.map(name => name.length > 28 ? `…${name.slice(-27)}` : name);
        const left = Math.max(...names.map(name => pen.measureText(name).width)) + 28;
        const times = marks.map(([time]) => time);
        const [first, last] = [Math.min(...times), Math.max(...times)];
        const margin = Math.max(1000, (last - first) / 30);
        const [x, y] = [this.axis(first - margin, last + margin, left, width, floor + 12), lane => (lane + 0.5) * pitch];
        names.forEach((name, lane) => {
            Object.assign(pen, { fillStyle: this.colour('page') }).fillRect(left, lane * pitch + 2, width, pitch - 4);
            if (lane < colours.length) Object.assign(pen, { fillStyle: this.colour(colours[lane]) }).fillRect(0, y(lane) - 5, 9, 9);
            this.label(name, 14, y(lane), 'left');
        });
        if (at) this.line('ink', 1, [[x(at), 0], [x(at), floor]]);
        for (const [time, from, to, colour, sequence] of marks) {
            const end = [x(time), y(to < 0 ? from : to)];
            if (from >= 0 && to >= 0 && from !== to) {
                this.line(colour, 1, [[end[0] - 12, y(from)], end]);
                this.dot(colour, end[0] - 12, y(from), 2);
            }
            this.dot(colour, ...end, 4.5);
            this.spots.push([...end, sequence]);
        }
    }
});

customElements.define('divvy-map', class extends Drawing {
    rest = make('div', 'rest', this.frame);
    bar = make('div', 'bar', this.shadowRoot);
    caption = make('output', 'caption', this.bar);
    zoom = 1;
    cursor = -1;

    constructor() {
        super();
        Object.assign(this.frame, {
            tabIndex: 0, role: 'application', ariaLabel: 'Shards. Arrow keys move between shards, Enter selects one.',
            onscroll: this.redraw, onkeydown: event => this.press(event),
        });
        this.canvas.onmousemove = event => this.point(this.under(event));
        this.canvas.onmouseleave = () => this.point(-1);
        this.canvas.onclick = event => this.choose(this.under(event));
        for (const [textContent, ariaLabel, factor] of [['−', 'Zoom out', 0.5], ['+', 'Zoom in', 2]])
            Object.assign(make('button', 'zoom', this.bar), { textContent, ariaLabel, onclick: () => this.magnify(factor) });
    }

    attributeChangedCallback(name) {
        if (name === 'src') this.load();
        if (name === 'chosen') this.seeks = true;
        if (name === 'by' || name === 'only') this.painted = null;
        this.redraw();
    }

    // One fetch at a time, until what is drawn is the newest.
    async load() {
        if (this.isLoading) return;
        this.isLoading = true;
        for (let src; src !== this.getAttribute('src');) {
            src = this.getAttribute('src');
            const data = await fetch(src).then(answer => answer.ok && answer.json()).catch(() => null);
            if (!data) continue;
            const cells = atob(data.cells);
            this.data = { ...data, count: cells.length / 4, at: (i, byte) => cells.charCodeAt(4 * i + byte) };
            this.painted = null;
            this.point(this.cursor);
        }
        this.isLoading = false;
    }

    nameOf = i => this.data.names?.[i] ?? `${i}`;
    ownerOf = i => this.data.at(i, 0) + 256 * this.data.at(i, 1) - 1;
    under = ({ offsetX, offsetY }) =>
        Math.floor((offsetY + this.frame.scrollTop) / this.size) * this.columns + Math.floor(offsetX / this.size);

    choose(i) {
        if (i >= 0 && i < this.data.count) this.go('shard', this.nameOf(i));
    }

    point(i) {
        if (!this.data) return;
        const { count, owners, phases, at } = this.data;
        this.cursor = i < count ? i : -1;
        const text = this.cursor < 0
            ? `${count.toLocaleString('en')} shards${count ? '. Choose one to see more.' : ''}`
            : `Shard ${this.nameOf(i)} at ${owners[this.ownerOf(i)] ?? 'nobody'}, ${phases[at(i, 2)]}`;
        if (this.caption.textContent !== text) this.caption.textContent = text;
        this.redraw();
    }

    magnify(factor) {
        if (factor < 1 || this.size < 48) this.zoom = Math.max(1, this.zoom * factor);
        this.seeks = true;
        this.redraw();
    }

    press(event) {
        const step = { ArrowLeft: -1, ArrowRight: 1, ArrowUp: -this.columns, ArrowDown: this.columns }[event.key];
        if (event.key === 'Enter') this.choose(this.cursor);
        if (!step || !this.data) return;
        event.preventDefault();
        this.seeks = true;
        this.point(Math.min(this.data.count - 1, Math.max(0, this.cursor + step)));
    }

    // A picture with a pixel for each shard: a frame only has to scale it.
    paint({ count, owners, colours, zones, phases, at }, rows) {
        const parts = name => [1, 3, 5].map(i => parseInt(this.colour(name).substr(i, 2), 16));
        const pixel = ([red, green, blue]) => red | green << 8 | blue << 16;
        const [palette, ofPhase] = [[...Array(12).keys()], phases].map(names => names.map(name => pixel(parts(name))));
        const [nobody, stops] = [pixel(parts('line')), ['cold', 'warm', 'hot'].map(parts)];
        const ramp = [...Array(256).keys()].map(heat =>
            pixel(stops[heat >> 7].map((low, i) => low + (stops[(heat >> 7) + 1][i] - low) * (heat & 127) / 127)));
        const colourOf = {
            owner: (_, owner) => palette[colours[owner]] ?? nobody,
            zone: (_, owner) => palette[zones[owner] % 12] ?? nobody,
            phase: i => ofPhase[at(i, 2)],
            heat: i => ramp[at(i, 3)],
        }[this.getAttribute('by')];
        const [image, only] = [new ImageData(this.columns, rows), this.getAttribute('only')];
        const pixels = new Uint32Array(image.data.buffer);
        for (let i = 0; i < count; i++) {
            const owner = this.ownerOf(i);
            pixels[i] = colourOf(i, owner) | (only && owners[owner] !== only ? 30 : 255) << 24;
        }
        this.pixels = pixels;
        this.picture = new OffscreenCanvas(this.columns, rows);
        this.picture.getContext('2d').putImageData(image, 0, 0);
    }

    // Writes each shard's name into its cell, in black or white. Long names show their ends, and numbers must fit.
    name(from, to, corner) {
        const { pen, size } = this;
        Object.assign(pen, { textAlign: 'center', font: `${size < 34 ? 9 : 11}px ${this.styles.fontFamily}` });
        const room = Math.floor((size - 4) / pen.measureText('0').width);
        if (this.data.names ? room < 5 : room < `${this.data.count - 1}`.length) return;
        for (let i = from; i < to; i++) {
            const [whole, pixel, [x, y]] = [this.nameOf(i), this.pixels[i], corner(i)];
            const name = whole.length > room ? `…${whole.slice(2 - room)}` : whole;
            const brightness = 0.3 * (pixel & 255) + 0.59 * (pixel >> 8 & 255) + 0.11 * (pixel >> 16 & 255);
            pen.fillStyle = pixel >>> 24 < 255 ? this.colour('quiet') : brightness > 125 ? '#000' : '#fff';
            pen.fillText(name, x + size / 2, y + size / 2, size - 4);
        }
    }

    draw(data, width) {
        const fitting = Math.max(1, Math.min(56, Math.floor(Math.sqrt(width * 340 / data.count) + 0.25)));
        const columns = this.columns = Math.ceil(width / (fitting * this.zoom));
        const [size, rows] = [this.size = width / columns, Math.ceil(data.count / columns) || 1];
        const height = Math.min(460, Math.ceil(rows * size));
        this.frame.style.height = `${height}px`;
        this.rest.style.height = `${Math.max(0, rows * size - height)}px`;
        const [name, look] = [this.getAttribute('chosen'), `${columns} ${dark.matches}`];
        const chosen = name === null ? -1 : data.names?.indexOf(name) ?? +name;
        if (this.seeks) this.frame.scrollTop = (this.cursor < 0 ? chosen : this.cursor) / columns * size - height / 2;
        if (this.painted !== look) this.paint(data, rows);
        [this.seeks, this.painted] = [false, look];
        const [pen, top] = [this.begin(width, height), this.frame.scrollTop];
        const corner = i => [Math.round(i % columns * size), Math.round(Math.floor(i / columns) * size - top)];
        const [first, shown] = [Math.floor(top / size), Math.ceil(height / size) + 1];
        pen.imageSmoothingEnabled = false;
        pen.drawImage(this.picture, 0, first, columns, shown, 0, first * size - top, width, shown * size);
        if (size >= 6) {
            const gap = size < 16 ? 1 : 2;
            for (let column = 1; column < columns; column++) pen.clearRect(corner(column)[0] - 1, 0, gap, height);
            for (let row = first + 1; row < first + shown; row++) pen.clearRect(0, corner(row * columns)[1] - 1, width, gap);
        }
        if (size >= 16) this.name(first * columns, Math.min(data.count, (first + shown) * columns), corner);
        for (const [x, y] of [chosen, this.cursor].filter(i => i >= 0).map(corner)) {
            const out = size < 10 ? 5 : 0;
            for (const [colour, lineWidth] of [['card', 6], ['ink', 2.5]])
                Object.assign(pen, { strokeStyle: this.colour(colour), lineWidth }).strokeRect(x - out, y - out, size + 2 * out, size + 2 * out);
        }
    }
});
