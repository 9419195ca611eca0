// The first steps of the README, a key of two columns and a transaction, through the generated client. Nothing is cast.
import createClient from 'openapi-fetch';
import type { components, paths } from './schema.js';

function ok<T>({ data, error, response }: { data?: T; error?: unknown; response: Response }): T {
  if (data === undefined) throw new Error(`${response.url}: ${JSON.stringify(error)}`);
  return data;
}

export async function run(baseUrl: string) {
  const geo = createClient<paths>({ baseUrl, headers: { 'Geo-Timeout-Ms': '60000' } });
  const db = 'generated', params = { path: { db } }, row = '/v1/databases/{db}/tables/{table}/rows/{key}';
  ok(await geo.POST('/v1/databases', {
    body: { name: db, primaryRegion: 'us-east1', regions: ['us-east1', 'us-west1', 'europe-west1'], survive: 'region' },
  }));
  ok(await geo.POST('/v1/databases/{db}/tables', {
    params,
    body: {
      name: 'orders', primaryKey: ['id'], locality: { type: 'regional', region: 'primary' },
      columns: [{ name: 'id', type: 'string' }, { name: 'total', type: 'int64' }],
    },
  }));
  ok(await geo.POST('/v1/databases/{db}/tables', {
    params,
    body: {
      name: 'lines', primaryKey: ['shop', 'number'], locality: { type: 'global' },
      columns: [{ name: 'shop', type: 'string' }, { name: 'number', type: 'int64' }, { name: 'price', type: 'int64' }],
    },
  }));

  const order = { path: { db, table: 'orders', key: 'abc' } };
  const version = (await geo.PUT(row, { params: order, body: { total: 123 } })).response.headers.get('ETag');
  console.log(JSON.stringify(ok(await geo.GET(row, { params: order }))));
  ok(await geo.POST('/v1/databases/{db}/transactions', {
    params,
    body: {
      conditions: [{ table: 'orders', key: ['abc'], version }, { table: 'orders', key: ['abc'], field: 'total', op: '>=', value: 100 }],
      writes: [
        { op: 'increment', table: 'orders', key: ['abc'], field: 'total', by: -100 },
        { op: 'insert', table: 'lines', row: { shop: 'a/b 5%', number: 17, price: 100 } },
      ],
    },
  }));

  const key = ['a/b 5%', 17].map(encodeURIComponent).join('/');
  console.log(ok(await geo.GET(row, { params: { path: { db, table: 'lines', key } } })).price);
  const page = ok(await geo.GET('/v1/databases/{db}/tables/{table}/rows', { params: { path: { db, table: 'orders' } } }));
  console.log(page.rows[0].row.total);
}

// @ts-expect-error The kinds of writes are a closed list.
export const wrong: components['schemas']['TransactionWriteBody'] = { op: 'upsert', table: 't' };
