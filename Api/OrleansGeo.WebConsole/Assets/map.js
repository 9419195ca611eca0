// Moves a mark over the map for each request of the demo's load, ten times slower than the request was.
'use strict';
const calm = matchMedia('(prefers-reduced-motion: reduce)');
let lastRequest = 0;

function moveMarks() {
  const flow = $('#flow');
  if (!flow?.dataset.requests || calm.matches) return;
  const requests = JSON.parse(flow.dataset.requests).filter(request => request.at > lastRequest);
  lastRequest = Math.max(lastRequest, ...requests.map(request => request.at));
  const first = Math.min(...requests.map(request => request.at));
  for (const request of requests.slice(-40)) {
    let delay = request.at - first;
    for (const trip of request.path) delay = moveMark(flow, request, trip.split('>'), delay);
  }
}

function moveMark(flow, request, [from, to], delay) {
  const forth = document.getElementById(`link-${from}-${to}`), line = forth ?? document.getElementById(`link-${to}-${from}`);
  if (!line) return delay;
  const length = line.getTotalLength(), duration = (line.dataset.ms || 50) * 10;
  const frames = Array.from({ length: 25 }, (_, i) => {
    const there = i <= 12 ? i / 12 : 2 - i / 12, { x, y } = line.getPointAtLength(length * (forth ? there : 1 - there));
    return { transform: `translate(${x}px,${y}px) scale(${request.size})`, opacity: 1 };
  });
  const mark = document.createElementNS('http://www.w3.org/2000/svg', 'path');
  mark.setAttribute('d', request.shape);
  mark.setAttribute('fill', request.color);
  mark.setAttribute('opacity', 0);
  flow.append(mark);
  mark.animate(frames, { duration, delay }).finished.then(() => mark.remove(), () => mark.remove());
  return delay + duration;
}

page.addEventListener('shown', moveMarks);
