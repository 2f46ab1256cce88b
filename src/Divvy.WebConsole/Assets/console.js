// Starts the page, and says so when its server is lost.
import { beforeWebStart } from './fluent.js';
import './canvas.js';

beforeWebStart({});

// Opens the dialog inside it, and gives the focus back when that goes.
customElements.define('divvy-modal', class extends HTMLElement {
    connectedCallback() {
        this.opener = document.activeElement;
        queueMicrotask(() => this.querySelector('dialog').showModal());
    }

    disconnectedCallback() {
        queueMicrotask(() => (this.opener.isConnected ? this.opener : document.querySelector('h1')).focus());
    }
});

// Searches and filters are addresses, and need no new page.
document.addEventListener('submit', event => {
    if (event.target.method !== 'get' || !document.querySelector('[data-live]')) return;
    event.preventDefault();
    const filled = [...new FormData(event.target)].filter(([, value]) => value);
    Blazor.navigateTo(`${event.target.action}?${new URLSearchParams(filled)}`);
});

async function awaitServer() {
    const notice = document.getElementById('lost');
    if (!notice.hidden) return;
    notice.hidden = false;
    document.querySelector('dialog')?.remove();
    document.getElementById('console').inert = true;
    for (;;) {
        await new Promise(resolve => setTimeout(resolve, 2000));
        const answer = await fetch('login', { signal: AbortSignal.timeout(10000) }).catch(() => null);
        if (answer?.ok) return location.reload();
    }
}

const webSockets = 1;
Blazor.start({
    ssr: { disableDomPreservation: true },
    circuit: {
        configureSignalR: builder => builder
            .withUrl('_blazor', { transport: webSockets, skipNegotiation: true }).withServerTimeout(20000),
        reconnectionHandler: { onConnectionDown: awaitServer, onConnectionUp() {} },
    },
});
