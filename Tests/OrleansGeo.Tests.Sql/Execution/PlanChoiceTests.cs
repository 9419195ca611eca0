namespace OrleansGeo.Tests.Sql.Execution;

/// <summary>Tests that plans which are chosen by statistics read few rows, and that a wrong estimate does limited harm.</summary>
public sealed class PlanChoiceTests
{
    private readonly MemoryEngine _engine = Shop.Create();

    [Theory]
    [InlineData("SELECT sum(total) FROM orders WHERE shop = 1 AND open = 0 AND customer = 7", "2811", 5)]
    [InlineData("SELECT count(total) FROM orders WHERE shop = 1 AND placed >= 5000 AND placed < 5100", "10", 11)]
    [InlineData("SELECT count(total) FROM orders WHERE shop = 2 AND placed >= 5000", "20", 20)]
    [InlineData("SELECT count(*) FROM orders o JOIN customers c ON c.id = customer WHERE shop = 1 AND c.id BETWEEN 10 AND 12", "15", 18)]
    public Task The_most_selective_condition_is_used(string sql, string expected, int rowsMax) => CheckAsync(sql, expected, rowsMax);

    [Theory]
    [InlineData("SELECT id FROM orders WHERE shop = 1 ORDER BY placed DESC LIMIT 2", "19979 19978", 50)]
    [InlineData("SELECT id FROM orders WHERE shop = 2 ORDER BY placed LIMIT 2", "19980 19981", 20)]
    [InlineData("SELECT id FROM orders WHERE open = 1 ORDER BY placed DESC LIMIT 2", "19999 19998", 2)]
    [InlineData("SELECT id FROM orders WHERE open = 1 ORDER BY placed LIMIT 2", "18000 18001", 2_000)]
    [InlineData("SELECT c.id, count(*) FROM customers c JOIN orders ON customer = c.id GROUP BY 1 ORDER BY 1 LIMIT 2", "0,5 1,5", 200)]
    [InlineData("SELECT total FROM orders WHERE open = 1 LIMIT 1", "677", 1)]
    [InlineData(
        "SELECT o.id FROM customers c, LATERAL (SELECT id FROM orders WHERE shop = c.id ORDER BY placed DESC LIMIT 1) o WHERE c.id = 3",
        "", 1)]
    [InlineData("SELECT o.id FROM orders o JOIN customers c ON placed < code * 10 WHERE c.id = 500 ORDER BY placed DESC LIMIT 2",
        "3499 3498", 3)]
    [InlineData("SELECT o.open FROM customers c JOIN orders o ON shop = country WHERE c.id = 13 ORDER BY open DESC LIMIT 2", "1 1", 3)]
    [InlineData("SELECT customer, count(*) FROM orders GROUP BY 1 ORDER BY 1 DESC LIMIT 2", "3999,5 3998,5", 50)]
    public Task A_limit_counts_in_the_choice(string sql, string expected, int rowsMax) => CheckAsync(sql, expected, rowsMax);

    [Theory]
    [InlineData("o.id, n FROM orders o JOIN v ON k = open ORDER BY placed DESC LIMIT 2", "19999,new 19998,new")]
    [InlineData("o.id, n FROM v RIGHT JOIN orders o ON k = total ORDER BY placed LIMIT 2", "0,old 1,")]
    [InlineData("o.id, n FROM orders o JOIN v ON k < total ORDER BY o.id, n LIMIT 3", "1,new 1,old 2,new")]
    [InlineData("o.id, n FROM v, orders o ORDER BY o.id DESC, n LIMIT 3", "19999,new 19999,old 19998,new")]
    [InlineData("id, m FROM orders, (SELECT max(id) m FROM customers) c ORDER BY id LIMIT 2", "0,3999 1,3999")]
    [InlineData("id FROM orders WHERE open IN (SELECT k FROM v) ORDER BY placed DESC LIMIT 2", "19999 19998")]
    [InlineData("id FROM orders WHERE NOT EXISTS (SELECT FROM v WHERE k = total) ORDER BY placed LIMIT 2", "1 2")]
    [InlineData("code, n FROM orders o JOIN v ON k = open JOIN customers c ON c.id = customer ORDER BY placed LIMIT 2", "0,old 7,old")]
    [InlineData("o.id, n, count(*) FROM orders o, v, v w (l, m), v x (j, p) WHERE l = j GROUP BY 1, 2 ORDER BY 1, 2 LIMIT 1", "0,new,2")]
    public Task A_join_without_an_index_keeps_the_order_that_a_limit_needs(string rest, string expected) =>
        CheckAsync($"WITH v (k, n) AS (VALUES (0, 'old'), (1, 'new')) SELECT {rest}", expected, rowsMax: 50);

    [Theory]
    [InlineData("JOIN generate_series(1, 500) g ON g = id")]
    [InlineData("WHERE id IN (SELECT generate_series FROM generate_series(1, 500))")]
    public Task A_join_with_few_matches_does_not_rely_on_finding_them_first(string join) =>
        CheckAsync($"SELECT id FROM orders {join} ORDER BY placed DESC LIMIT 1", "500", rowsMax: 500);

    [Fact]
    public async Task A_join_does_not_store_its_larger_side_to_keep_an_order()
    {
        _engine.WorkBytesMax = 1_000_000;

        await CheckAsync(
            "SELECT c.id FROM customers c JOIN orders ON total = country WHERE c.id < 50 ORDER BY c.id LIMIT 1", "0", rowsMax: 20_050);

        Assert.Equal(0, _engine.Disk.FilesCreated);
    }

    [Theory]
    [InlineData("JOIN (VALUES (0), (1)) v (k) ON k <> total JOIN customers c ON c.id = customer")]
    [InlineData("JOIN customers c ON c.id = customer LEFT JOIN (VALUES (0), (1)) v (k) ON k = country")]
    public Task A_limit_reaches_the_look_ups_beside_a_join_without_an_index(string joins) =>
        CheckAsync($"SELECT count(code + k) >= 0 FROM (SELECT code, k FROM orders {joins} LIMIT 2) x", "t", rowsMax: 2_500);

    [Theory]
    [InlineData("c WHERE EXISTS (SELECT FROM orders WHERE customer = c.id AND shop = 2) ORDER BY code LIMIT 2", "3980 3981")]
    [InlineData("c WHERE id IN (SELECT customer FROM orders WHERE placed = 70) ORDER BY code DESC LIMIT 1", "7")]
    [InlineData("c WHERE EXISTS (SELECT FROM orders o WHERE customer = c.id "
        + "AND EXISTS (SELECT FROM customers WHERE id = o.id AND code = 49))", "7")]
    [InlineData("c WHERE EXISTS (SELECT FROM orders o JOIN customers d ON d.id = o.id AND o.customer = c.id WHERE d.code = 49)", "7")]
    [InlineData("c, LATERAL (SELECT total FROM orders WHERE customer = c.id AND placed = 70) o", "7")]
    public Task A_join_begins_at_a_subquery_with_few_rows(string rest, string expected) =>
        CheckAsync($"SELECT c.id FROM customers {rest}", expected, rowsMax: 40);

    [Theory]
    [InlineData("SELECT count(*) FROM (SELECT 'o' k FROM orders UNION ALL SELECT 'c' FROM customers) u WHERE k = 'c'", "4000", 4_000)]
    [InlineData("SELECT count(*) FROM orders WHERE now() > '3000-01-01'", "0", 0)]
    [InlineData("SELECT (SELECT sum(total) FROM orders WHERE c.country = 99 AND total > c.id) FROM customers c WHERE id = 1", "", 1)]
    [InlineData("SELECT count(*) FROM orders WHERE id < 0 AND 1 / (length(now()::text) * 0) = 1", "0", 0)]
    public Task A_false_condition_without_columns_saves_the_read(string sql, string expected, int rowsMax) =>
        CheckAsync(sql, expected, rowsMax);

    [Theory]
    [InlineData("SELECT id FROM orders UNION ALL SELECT id FROM customers ORDER BY id LIMIT 3", "0 0 1", 6)]
    [InlineData("SELECT * FROM (SELECT id FROM orders UNION ALL SELECT id FROM customers) u ORDER BY 1 LIMIT 2 OFFSET 3", "1 2", 10)]
    [InlineData("SELECT id FROM orders UNION ALL SELECT 7 UNION ALL SELECT id FROM orders ORDER BY 1 DESC LIMIT 2", "19999 19999", 4)]
    [InlineData("SELECT id, row_number() OVER (ORDER BY id DESC) FROM orders ORDER BY id DESC LIMIT 2", "19999,1 19998,2", 2)]
    [InlineData("SELECT rank() OVER (ORDER BY customer) r FROM orders ORDER BY r LIMIT 2 OFFSET 4", "1 6", 6)]
    [InlineData("SELECT id FROM (SELECT id, row_number() OVER (ORDER BY id) r FROM orders) x WHERE r > 3 AND r <= 5", "3 4", 5)]
    [InlineData("SELECT id - lag(id, 2, 9) OVER w, sum(id) OVER w FROM orders WINDOW w AS (ORDER BY id) LIMIT 3", "-9,0 -8,1 2,3", 3)]
    [InlineData("SELECT lead(id) OVER w, lead(id, 3) OVER w FROM orders WINDOW w AS (ORDER BY id) LIMIT 2", "1,3 2,4", 5)]
    [InlineData("SELECT sum(id) OVER (ORDER BY id ROWS BETWEEN 1 PRECEDING AND 2 FOLLOWING) FROM orders ORDER BY id LIMIT 1", "3", 3)]
    [InlineData("SELECT sum(placed) OVER (ORDER BY placed ROWS 1 PRECEDING) FROM orders ORDER BY placed LIMIT 3", "0 10 30", 3)]
    [InlineData(
        "SELECT id FROM (SELECT id, customer, row_number() OVER (PARTITION BY customer ORDER BY id DESC) r FROM orders) x "
        + "WHERE r = 1 ORDER BY customer DESC LIMIT 2", "19999 19998", 100)]
    [InlineData("SELECT count(*) OVER (PARTITION BY customer, open) FROM orders ORDER BY customer DESC, id LIMIT 6", "4 4 4 4 1 4", 100)]
    public Task A_limit_reaches_below_unions_and_windows(string sql, string expected, int rowsMax) => CheckAsync(sql, expected, rowsMax);

    [Theory]
    [InlineData("SELECT customer FROM orders ORDER BY customer DESC FETCH FIRST 2 ROWS WITH TIES", "3999 3999 3999 3999 3999")]
    [InlineData("SELECT customer FROM orders ORDER BY customer OFFSET 4 FETCH FIRST 1 ROW WITH TIES", "0")]
    [InlineData("SELECT customer FROM orders ORDER BY customer FETCH FIRST 0 ROWS WITH TIES", "")]
    [InlineData("SELECT count(*) FROM (SELECT rank() OVER (ORDER BY customer) r FROM orders) x WHERE r <= 6", "10")]
    [InlineData("SELECT count(*) OVER (ORDER BY customer) FROM orders ORDER BY customer LIMIT 2 OFFSET 4", "5 10")]
    [InlineData("SELECT max(n) FROM (SELECT row_number() OVER w r, count(*) OVER w n FROM orders WINDOW w AS (ORDER BY customer)) x "
        + "WHERE r <= 6", "10")]
    [InlineData("SELECT count(*) FROM (SELECT dense_rank() OVER (ORDER BY customer DESC) r FROM orders) x WHERE r <= 3", "15")]
    [InlineData("SELECT count(*) OVER (ORDER BY customer GROUPS BETWEEN 1 PRECEDING AND 2 FOLLOWING) FROM orders LIMIT 1", "15")]
    [InlineData("SELECT lead(id, id + 2) OVER (ORDER BY id) FROM orders ORDER BY id LIMIT 3", "2 4 6")]
    public Task A_window_ends_after_the_peers_of_its_last_needed_row(string sql, string expected) => CheckAsync(sql, expected, rowsMax: 50);

    [Theory]
    [InlineData("SELECT customer FROM orders ORDER BY customer FETCH FIRST $1 ROWS WITH TIES", "0 0 0 0 0")]
    [InlineData("SELECT id FROM (SELECT id, row_number() OVER (ORDER BY id DESC) r FROM orders) x WHERE r <= $1", "19999 19998")]
    public async Task A_parameter_can_end_a_window(string sql, string expected)
    {
        Assert.Equal(expected, await _engine.QueryAsync(sql, (SqlType.BigInt, SqlValue.Int64(2))));
        Assert.InRange(_engine.Tables.RowsRead, 0, 50);
    }

    [Theory]
    [InlineData("SELECT id, row_number() OVER (PARTITION BY shop ORDER BY id) FROM orders WHERE shop = 1 ORDER BY id LIMIT 2", "0,1 1,2")]
    [InlineData(
        "SELECT id FROM (SELECT id, shop, row_number() OVER (PARTITION BY shop ORDER BY placed DESC) r FROM orders) x "
        + "WHERE shop = 1 AND r <= 2", "19979 19978")]
    [InlineData("SELECT row_number() OVER (PARTITION BY shop ORDER BY open) FROM orders ORDER BY shop, open LIMIT 2", "1 2")]
    public Task A_window_reads_only_the_start_of_a_large_partition(string sql, string expected) => CheckAsync(sql, expected, rowsMax: 50);

    [Theory]
    [InlineData("SELECT * FROM (SELECT total, row_number() OVER (PARTITION BY shop ORDER BY open) r FROM orders) x WHERE r = 1 LIMIT 9")]
    [InlineData("SELECT row_number() OVER (ORDER BY placed) FROM (SELECT * FROM orders FOR UPDATE) x LIMIT 2")]
    public async Task A_window_that_must_read_all_rows_does_not_look_them_up(string sql) =>
        Assert.DoesNotContain("by index", await _engine.QueryAsync($"EXPLAIN {sql}"), StringComparison.Ordinal);

    [Theory]
    [InlineData("row_number() OVER (PARTITION BY customer ORDER BY id)", "8000")]
    [InlineData("rank() OVER (PARTITION BY shop ORDER BY customer)", "7")]
    [InlineData("dense_rank() OVER (PARTITION BY shop ORDER BY customer)", "12")]
    public Task A_filter_on_a_number_keeps_the_first_rows_of_each_partition(string number, string expected) =>
        CheckAsync($"SELECT count(*) FROM (SELECT {number} r FROM orders) x WHERE r <= 2", expected, rowsMax: 20_000);

    [Theory]
    [InlineData("(id, shop) = (SELECT id, shop FROM orders ORDER BY placed DESC LIMIT 1)", "19999")]
    [InlineData("(id, shop) = (SELECT customer, shop FROM orders WHERE id = 4007)", "7")]
    [InlineData("(id, shop) = (SELECT customer, shop FROM orders WHERE id = -1)", "")]
    [InlineData("(total, shop) > (SELECT total, shop FROM orders WHERE id = 7) ORDER BY id LIMIT 2", "8 9")]
    [InlineData("(placed, id) > (SELECT placed, id FROM orders WHERE id = 9000) ORDER BY placed, id LIMIT 2", "9001 9002")]
    public Task A_comparison_with_the_row_of_a_subquery_reads_few_rows(string condition, string expected) =>
        CheckAsync($"SELECT id FROM orders WHERE {condition}", expected, rowsMax: 50);

    [Fact]
    public async Task The_row_of_a_subquery_does_not_rule_out_a_more_selective_index() => Assert.Contains(
        "by index orders_customer",
        await _engine.QueryAsync("""
            EXPLAIN SELECT id FROM orders WHERE customer = 42 AND (shop, 1) = (SELECT shop, 1 FROM orders WHERE id = 7)
            ORDER BY open LIMIT 9
            """),
        StringComparison.Ordinal);

    [Fact]
    public Task A_false_condition_without_columns_saves_the_subquery_of_a_row() => CheckAsync(
        "SELECT (SELECT total FROM orders WHERE d <> 0 AND (id, shop) = (SELECT 10 / d, 1)) FROM generate_series(0, 1) d", " 310", 1);

    [Fact]
    public async Task A_row_cannot_be_compared_with_two() => Assert.Equal(
        SqlStates.CardinalityViolation,
        (await Assert.ThrowsAsync<SqlException>(() =>
            _engine.QueryAsync("SELECT id FROM orders WHERE (id, shop) = (SELECT id, shop FROM orders LIMIT 2)"))).State);

    [Theory]
    [InlineData("id IN (SELECT shop FROM orders)", "2")]
    [InlineData("NOT EXISTS (SELECT FROM orders WHERE shop = c.id)", "98")]
    public Task A_semi_join_reads_only_the_first_of_many_matches(string condition, string expected) =>
        CheckAsync($"SELECT count(*) FROM customers c WHERE id < 100 AND {condition}", expected, rowsMax: 120);

    [Theory]
    [InlineData("o.shop IS NULL", "98,0", 120)]
    [InlineData("o.total IS NULL AND coalesce(o.id, c.id) > 10", "89,0", 120)]
    [InlineData("nullif(o.total, 0) IS NULL", "119,21", 20_100)]
    public Task A_left_join_that_keeps_only_unmatched_rows_needs_one_match(string condition, string expected, int rowsMax) => CheckAsync(
        $"SELECT count(*), count(o.id) FROM customers c LEFT JOIN orders o ON o.shop = c.id WHERE c.id < 100 AND {condition}",
        expected, rowsMax);

    [Theory]
    [InlineData("orders, customers LIMIT 5", "5", 10)]
    [InlineData("orders, customers a, customers b WHERE a.id < 2 LIMIT 7 OFFSET 1", "7", 18)]
    public Task A_limit_reaches_the_inputs_of_a_cross_join(string rest, string expected, int rowsMax) =>
        CheckAsync($"SELECT count(*) FROM (SELECT FROM {rest}) x", expected, rowsMax);

    [Theory]
    [InlineData("SELECT id, row_number() OVER (ORDER BY id) FROM customers ORDER BY id DESC LIMIT 1", "3999,4000")]
    [InlineData("SELECT row_number() OVER w, count(*) OVER w FROM orders WINDOW w AS (ORDER BY customer) LIMIT 1", "1,5")]
    [InlineData("SELECT row_number() OVER (ORDER BY id), count(*) OVER () FROM customers LIMIT 1", "1,4000")]
    [InlineData("SELECT count(*) OVER (), row_number() OVER (ORDER BY id) FROM customers LIMIT 1", "4000,1")]
    [InlineData("SELECT id, rank() OVER (ORDER BY customer) r FROM orders ORDER BY r, id DESC LIMIT 1", "16000,1")]
    [InlineData("SELECT count(*) FROM (SELECT rank() OVER (ORDER BY customer) r FROM orders) x WHERE r <= 2", "5")]
    [InlineData("SELECT id FROM orders UNION SELECT customer FROM orders ORDER BY id LIMIT 3", "0 1 2")]
    [InlineData("SELECT -id FROM (SELECT id FROM orders UNION ALL SELECT id FROM customers) u ORDER BY 1 LIMIT 1", "-19999")]
    [InlineData("SELECT count(*) OVER (ORDER BY customer) FROM orders ORDER BY customer LIMIT 1", "5")]
    [InlineData("SELECT lag(id, -1) OVER (ORDER BY id) FROM orders ORDER BY id LIMIT 1", "1")]
    [InlineData("SELECT row_number() OVER (PARTITION BY shop ORDER BY id DESC) FROM orders WHERE shop = open + 1 ORDER BY id LIMIT 1",
        "18000")]
    [InlineData("SELECT count(*) OVER (ORDER BY customer GROUPS BETWEEN CURRENT ROW AND 1 FOLLOWING) FROM orders LIMIT 1", "10")]
    [InlineData("SELECT lead(id, id + 2) OVER (ORDER BY id) FROM orders ORDER BY id LIMIT 2", "2 4")]
    [InlineData("SELECT sum(-id) OVER (ORDER BY id) s FROM customers ORDER BY s LIMIT 1", "-7998000")]
    [InlineData("SELECT max(l) FROM (SELECT rank() OVER w r, lead(customer) OVER w l FROM orders WINDOW w AS (ORDER BY customer)) x "
        + "WHERE r <= 1", "1")]
    [InlineData("SELECT 6 / sum(1 - id) OVER (ORDER BY id ROWS BETWEEN CURRENT ROW AND 1 FOLLOWING) FROM orders ORDER BY id LIMIT 1", "6")]
    public async Task A_limit_stays_above_steps_that_need_later_rows(string sql, string expected) =>
        Assert.Equal(expected, await _engine.QueryAsync(sql));

    [Theory]
    [InlineData("LEFT JOIN orders o ON o.id = c.id", "3", 3)]
    [InlineData("LEFT JOIN orders o ON o.id = c.id LEFT JOIN customers d ON d.id = o.customer AND d.country = 1", "3", 3)]
    [InlineData("LEFT JOIN orders o ON o.customer = c.id", "15", 18)]
    [InlineData("LEFT JOIN orders o ON o.id IN (c.id, c.id + 1)", "6", 9)]
    [InlineData("JOIN orders o ON o.id = c.id - 1", "2", 6)]
    public Task A_left_join_is_skipped_only_if_it_changes_nothing(string join, string expected, int rowsMax) =>
        CheckAsync($"SELECT count(*) FROM customers c {join} WHERE c.id < 3", expected, rowsMax);

    [Theory]
    [InlineData("SELECT count(*) FROM orders WHERE id = 18 OR customer = 18 OR placed < 20", "7", 9)]
    [InlineData("SELECT min(id), max(id), max(customer) FROM orders", "0,19999,3999", 3)]
    [InlineData(
        "SELECT count(*) FROM customers a, customers b WHERE b.id = a.id + 1 AND a.code = 7 AND b.country = 2 "
        + "OR b.id = a.id + 1 AND a.code = 14 AND b.country = 3", "2", 4)]
    [InlineData("SELECT count(*) FROM customers c JOIN orders o ON o.customer = c.id OR o.id = c.code WHERE c.code = 14", "6", 7)]
    [InlineData("SELECT count(*) FROM customers c LEFT JOIN orders o ON o.customer = c.id OR o.id = c.id WHERE c.id < 2", "10", 14)]
    public Task Several_indexes_serve_one_statement(string sql, string expected, int rowsMax) => CheckAsync(sql, expected, rowsMax);

    [Theory]
    [InlineData("JOIN orders o ON o.placed >= g * 1000 AND o.placed < g * 1000 + 30", "9", 9)]
    [InlineData("LEFT JOIN orders o ON o.id BETWEEN g * 5000 AND g * 5000 + 1", "6", 6)]
    [InlineData("JOIN orders o ON o.id > g AND o.id <= g + 2", "6", 4)]
    [InlineData("WHERE EXISTS (SELECT FROM orders WHERE placed > g * 70000 AND placed < g * 70000 + 20)", "2", 2)]
    [InlineData("WHERE (SELECT count(*) FROM orders WHERE placed >= g * 50000 AND placed < g * 50000 + 20) = 2", "3", 6)]
    public Task A_join_by_a_range_reads_only_the_ranges_of_its_left_rows(string join, string expected, int rowsMax) =>
        CheckAsync($"SELECT count(*) FROM generate_series(1, 3) g {join}", expected, rowsMax);

    [Theory]
    [InlineData("SELECT (SELECT id FROM orders WHERE id > g * 5000 ORDER BY id LIMIT 1)", "5001 10001 15001", 3)]
    [InlineData("SELECT (SELECT id FROM orders WHERE placed <= g * 50000 ORDER BY placed DESC LIMIT 1)", "5000 10000 15000", 3)]
    [InlineData("SELECT (SELECT min(placed) FROM orders WHERE placed > g * g * g * g)", "10 20 90", 3)]
    [InlineData("SELECT (SELECT min(placed) FROM orders WHERE placed > g)", "10 10 10", 1_025)]
    public Task A_search_for_the_nearest_row_skips_the_rows_between_its_outer_values(string sql, string expected, int rowsMax) =>
        CheckAsync($"{sql} FROM generate_series(1, 3) g", expected, rowsMax);

    [Theory]
    [InlineData("NOT (id < 5 OR id > 6)")]
    [InlineData("(id BETWEEN 5 AND 6) = true")]
    [InlineData("(id < 5 OR id > 6) = false")]
    [InlineData("CASE WHEN 1 = 2 THEN true WHEN 2 = 2 THEN id IN (5, 6) ELSE true END")]
    [InlineData("id >= coalesce(NULL, 5, id) AND coalesce(NULL, id) < 7")]
    public Task Logic_does_not_hide_a_condition_from_its_index(string condition) =>
        CheckAsync($"SELECT id FROM orders WHERE {condition} ORDER BY id", "5 6", rowsMax: 2);

    [Theory]
    [InlineData("SELECT id, country FROM orders FULL JOIN customers USING (id) WHERE id = 17", "17,5", 2)]
    [InlineData("SELECT count(*), count(code) FROM orders FULL JOIN customers USING (id) WHERE id BETWEEN 3999 AND 4001", "3,1", 4)]
    [InlineData("SELECT id FROM customers a FULL JOIN orders USING (id) FULL JOIN customers b USING (id) WHERE id = 5000", "5000", 1)]
    [InlineData("SELECT count(*) FROM customers FULL JOIN orders USING (id) WHERE id = 7 OR code IS NULL", "16001", 24_000)]
    [InlineData("SELECT count(*) FROM customers c FULL JOIN orders o ON c.id = o.id WHERE coalesce(c.code, o.id) = 7", "1", 24_000)]
    [InlineData(
        "SELECT count(*) FROM customers c FULL JOIN orders o ON coalesce(c.id, 0) = o.id WHERE coalesce(coalesce(c.id, 0), o.id) = 0",
        "16001", 24_000)]
    public Task A_condition_on_the_shared_key_reaches_both_sides_of_a_full_join(string sql, string expected, int rowsMax) =>
        CheckAsync(sql, expected, rowsMax);

    [Theory]
    [InlineData("JOIN customers b ON b.id = o.customer WHERE a.code = 7 AND b.country = 5", "0", 2)]
    [InlineData("JOIN customers b ON b.id = o.customer WHERE a.code = 14 AND b.country = 2", "5", 7)]
    [InlineData("JOIN customers b ON b.id = o.customer AND b.code = o.customer WHERE a.code = 14", "0", 7)]
    public Task Inputs_can_be_joined_by_an_implied_equality(string rest, string expected, int rowsMax) =>
        CheckAsync($"SELECT count(o.total) FROM customers a JOIN orders o ON o.customer = a.id {rest}", expected, rowsMax);

    [Theory]
    [InlineData("SELECT sum(total) FROM orders WHERE shop = 1")]
    [InlineData("SELECT total, row_number() OVER (PARTITION BY shop ORDER BY placed) FROM orders LIMIT 5")]
    public async Task A_query_that_needs_most_rows_uses_no_index(string sql)
    {
        await _engine.RunAsync(sql);

        Assert.Null(Assert.Single(_engine.Tables.Reads).Index);
    }

    [Fact]
    public async Task A_common_factor_that_can_fail_stays_behind_its_guard() => Assert.Equal("2", await _engine.QueryAsync(
        "SELECT count(*) FROM customers WHERE id = 1 AND 10 / id > 1 OR id = 2 AND 10 / id > 1"));

    [Theory]
    [InlineData("JOIN orders o ON o.id = g", "20000")]
    [InlineData("LEFT JOIN orders o ON o.id = g AND o.open = 1 WHERE coalesce(o.total, 0) >= 0", "50000")]
    [InlineData("WHERE NOT EXISTS (SELECT FROM orders o WHERE o.id = g)", "30000")]
    public async Task A_look_up_join_that_grows_becomes_a_hash_join(string join, string expected)
    {
        // The planner does not know the length of this series.
        var sql = $"SELECT count(*) FROM generate_series(0, (SELECT 49999)) g {join}";

        Assert.Equal(expected, await _engine.QueryAsync(sql));

        Assert.InRange(_engine.Tables.Reads.Sum(static read => read.Spans.Count), 2_048, 10_000);
        Assert.Contains("Became a hash join", await _engine.QueryAsync($"EXPLAIN ANALYZE {sql}"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Groups_that_span_batches_are_whole_when_they_stream()
    {
        _engine.Tables.BatchRowsMax = 3;

        await CheckAsync(
            "SELECT customer, open, count(*) FROM orders WHERE customer > 1998 GROUP BY 1, 2 ORDER BY 1, 2 LIMIT 4",
            "1999,0,5 2000,0,4 2000,1,1 2001,0,4", rowsMax: 50);
    }

    [Fact]
    public async Task Explain_analyze_shows_which_steps_have_spilled()
    {
        _engine.Options = new() { Limits = new() { MemoryBytesMax = 256 << 10 } };

        var plan = (await _engine.RunAsync("EXPLAIN ANALYZE SELECT * FROM orders ORDER BY total")).Rows.ConvertAll(static row => row[0]!);

        Assert.StartsWith("Sort", Assert.Single(plan, static line => line.Contains("to disk: ", StringComparison.Ordinal)));
    }

    private async Task CheckAsync(string sql, string expected, int rowsMax)
    {
        var (actual, rows) = (await _engine.QueryAsync(sql), _engine.Tables.RowsRead);
        var plan = string.Join('\n', (await _engine.RunAsync($"EXPLAIN {sql}")).Rows.Select(row => row[0]));
        Assert.True(actual == expected && rows <= rowsMax, $"'{actual}' from {rows} rows:\n{plan}");
    }
}
