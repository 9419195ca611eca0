-- Three tenants for schema.sql, each with 5 users and 20 issues.
INSERT INTO "__EFMigrationsHistory" VALUES ('20260101000000_Initial', '10.0.0');
INSERT INTO plans (id, price) VALUES ('free', 0), ('team', 49);
INSERT INTO tenants (id, slug, name, plan_id, country) VALUES
    ('00000000-0000-0000-0000-000000000001', 'acme', 'Acme', 'team', 'US'),
    ('00000000-0000-0000-0000-000000000002', 'brezel', 'Brezel', 'team', 'DE'),
    ('00000000-0000-0000-0000-000000000003', 'crepe', 'Crepe', 'free', 'FR');
INSERT INTO users (tenant_id, email, name, password_hash)
    SELECT id, 'user' || n || '@' || slug || '.example', 'User ' || n, 'x' FROM tenants, generate_series(1, 5) n;
INSERT INTO sessions SELECT md5(email), tenant_id, id, now() + interval '1 day' FROM users;
INSERT INTO projects (tenant_id, key, name, next_number) SELECT id, 'WEB', 'Website', 21 FROM tenants;
INSERT INTO labels (tenant_id, name) SELECT id, 'bug' FROM tenants;
INSERT INTO issues (tenant_id, project_id, number, title) SELECT tenant_id, id, n, 'Issue ' || n FROM projects, generate_series(1, 20) n;
INSERT INTO comments (tenant_id, issue_id, body) SELECT tenant_id, id, 'The printer is on fire' FROM issues;
INSERT INTO issue_labels SELECT i.id, l.id FROM issues i JOIN labels l USING (tenant_id) WHERE number % 4 = 0;
INSERT INTO jobs (tenant_id, kind, payload) SELECT id, 'invoice', '{}' FROM tenants;
