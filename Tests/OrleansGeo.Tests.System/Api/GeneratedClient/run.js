// Checks the description of a running node with Redocly's rules, generates a client from it, and compiles and runs steps.ts.
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { createConfig, lintFromString } from '@redocly/openapi-core';
import openapiTS, { astToString } from 'openapi-typescript';

const url = process.argv[2];
process.chdir(import.meta.url.replace(/^file:\/\/|run\.js$/g, ''));
const response = await fetch(`${url}/openapi/v1.json`);
const source = await response.text();
if (!response.ok) throw new Error(`${response.status}: ${source}`);
const problems = await lintFromString({ source, absoluteRef: 'openapi.json', config: await createConfig({ extends: ['recommended'] }) });
if (problems.length) throw new Error(problems.map(({ ruleId, location }) => `${ruleId} at ${location[0].pointer}`).join('\n'));

writeFileSync('schema.d.ts', astToString(await openapiTS(JSON.parse(source))));
execFileSync('node_modules/.bin/tsc', ['--strict', '--module', 'nodenext', '--target', 'es2022', 'steps.ts'], { stdio: 'inherit' });
await (await import('./steps.js')).run(url);
