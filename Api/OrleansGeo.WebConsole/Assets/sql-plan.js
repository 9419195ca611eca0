// Shows the result of EXPLAIN (FORMAT JSON) as a tree. Values become text nodes, and never markup.
'use strict';

function regionName(region, marks) {
  const [mark, path] = ['svg', 'path'].map(tag => document.createElementNS('http://www.w3.org/2000/svg', tag));
  Object.entries({ class: 'mk', viewBox: '-5 -5 10 10', 'aria-hidden': true }).forEach(pair => mark.setAttribute(...pair));
  Object.entries({ d: marks[region]?.shape ?? '', fill: marks[region]?.color ?? 'none' }).forEach(pair => path.setAttribute(...pair));
  mark.append(path);
  return make('span', { className: 'nowrap' }, mark, region);
}

function meter(share) {
  const bar = make('i');
  bar.style.width = `${100 * share}%`;
  return make('span', { className: 'meter' }, bar);
}

const mostRows = step => Math.max(step['Actual Rows'] ?? 0, ...step.Plans.map(mostRows));

function planFigures(step) {
  const work = 'Rows Read' in step && [
    `${many(step['Rows Read'], 'row')} read`, many(step['Actual Round Trips'], 'round trip'),
    'Actual Total Time' in step && `${step['Actual Total Time']} ms`].filter(Boolean).join(', ');
  return [['Estimated', 'Plan Rows' in step && many(step['Plan Rows'], 'row')], ['Work', work]].filter(([, value]) => value);
}

function planStep(step, marks, rowsMax) {
  const rows = step['Actual Rows'], details = [...Object.entries(step.Details), ...planFigures(step)];
  const places = step.Locality === 'global' ? ['global'] : (step.Regions ?? []).map(region => regionName(region, marks));
  return make('li', {},
    make('div', { className: 'step' },
      make('div', { className: 'title' }, make('b', {}, step['Node Type']),
        ...step['Full Scan'] ? [make('span', { className: 'tag', title: 'No key or index narrows this read.' }, 'Full scan')] : [],
        ...places.map(place => make('span', { className: 'soft' }, place))),
      ...rows === undefined ? [] : [make('span', { className: 'count' }, many(rows, 'row'), meter(rows / rowsMax))],
      make('dl', {}, ...details.flatMap(([label, value]) => [make('dt', {}, label), make('dd', { className: 'mono' }, value)]))),
    ...step.Plans.length ? [make('ul', {}, ...step.Plans.map(input => planStep(input, marks, rowsMax)))] : []);
}

function planCost(plan, marks) {
  const trips = plan['Round Trips'], ms = plan['Round Trip Time'];
  const figure = (value, label) => make('div', {}, make('b', {}, value), make('span', {}, label));
  const remarks = [
    plan['More For Each Batch'] && 'Each further batch of rows adds round trips.',
    plan['Fewer For Local Rows'] && `Rows in ${plan['Executed In']} need fewer round trips.`,
    plan.Stale && 'This holds where the replicas nearby are fresh enough.',
  ].filter(Boolean);
  const trip = one => make('li', {},
    make('span', {}, regionName(one.From, marks), ' → ', regionName(one.To, marks)), make('span', { className: 'soft' }, one.Purpose),
    make('span', { className: 'nowrap' }, one.Time === undefined ? '' : `${Math.round(one.Time)} ms`));
  return [
    make('div', { className: 'stats' },
      figure(`${trips}`, `predicted round trip${trips === 1 ? '' : 's'} between regions`),
      figure(ms === undefined ? 'not measured' : `${Math.round(ms)} ms`, 'of waiting for other regions'),
      figure(regionName(plan['Executed In'], marks), 'executes it')),
    make('ol', { className: 'hops' }, ...plan.Trips.map(trip), ...remarks.map(text => make('li', { className: 'soft' }, text))),
  ];
}

// A plan that is too deep for a value of JSON arrives as its text.
function sqlPlan(value, marks) {
  const [plan] = JSON.parse(typeof value === 'string' ? value : JSON.stringify(value));
  const roots = [plan.Plan, ...plan.Subqueries], rowsMax = Math.max(1, ...roots.map(mostRows));
  const hint = 'Actual Rows' in plan.Plan ? 'The statement was executed.'
    : 'The statement was not executed. Analyze does that, and counts the rows.';
  return make('section', { className: 'panel plan' },
    ...planCost(plan, marks),
    make('ul', { className: 'flow', tabIndex: 0 }, ...roots.map(root => planStep(root, marks, rowsMax))),
    make('div', { className: 'paid' }, make('span', {}, `Each step takes the rows of the steps below it. ${hint}`)));
}
