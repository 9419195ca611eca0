using System.Runtime.CompilerServices;
using OrleansGeo.Tables;

namespace OrleansGeo.Tests.Sdk;

/// <summary>Queries of SQL from C#, on a simulated cluster.</summary>
public sealed class SqlQueryTests(EmbeddedFixture cluster) : IClassFixture<EmbeddedFixture>
{
    private enum State
    {
        Open,
        Paid,
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private GeoDatabase Away => cluster.Database(cluster.AwayStore);

    [Fact]
    public async Task Holes_become_parameters_and_columns_become_properties()
    {
        var table = await Away.EnsureTableAsync<Sale>("sales", cancellation: Cancellation);
        var (day, name) = (new DateTimeOffset(2024, 5, 1, 12, 0, 0, TimeSpan.FromHours(2)), "O'Hara {0}");
        foreach (var id in new[] { 1, 2, 3 })
        {
            await table.PutAsync(new(id, name, id, id == 2 ? State.Open : State.Paid, day.AddDays(id)), cancellation: Cancellation);
        }

        int[] ids = [1, 2, 3];
        var totals = await Away.QueryAsync<Total>(
            $"""
            SELECT customerName, sum(pieces) AS all_pieces, avg(pieces) AS mean, max(soldAt) AS latest, array_agg(id ORDER BY id) AS ids
            FROM sales WHERE customerName = {name} AND state = {State.Paid} AND soldAt > {day} AND id = ANY({ids}) GROUP BY 1
            """, cancellation: Cancellation);
        var total = Assert.Single(totals);
        Assert.Equal((name, 4, 2.0, day.AddDays(3)), (total.CustomerName, total.AllPieces, total.Mean, total.Latest));
        Assert.Equal([1, 3], total.Ids);
        Assert.Equal(1, totals.Meta.RoundTrips);
    }

    [Fact]
    public async Task Collection_is_refused_where_one_value_is_expected()
    {
        string[] kept = ["a", "b"];
        var refused = await Assert.ThrowsAnyAsync<GeoException>(
            () => Away.QueryAsync<bool>($"SELECT 'a'::text NOT IN ({kept})", cancellation: Cancellation));
        Assert.Contains("ANY", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Times_of_an_array_are_in_UTC() => Assert.Equal(
        "2024-05-01T12:00:00.0000000+00:00",
        (await Away.QueryAsync<DateTimeOffset[]>($"SELECT ARRAY['2024-05-01 12:00'::timestamp]", cancellation: Cancellation))[0][0]
            .ToString("O"));

    [Fact]
    public async Task Simple_type_takes_the_only_column()
    {
        Assert.Equal([1, null], await Away.QueryAsync<int?>($"VALUES (1), ({null})", cancellation: Cancellation));
        Assert.Equal(["{a}"], await Away.QueryAsync<string>($"SELECT '{{a}}'", cancellation: Cancellation));
    }

    [Fact]
    public async Task Values_of_all_usual_types_come_back_unchanged()
    {
        var now = new DateTimeOffset(2024, 5, 1, 12, 0, 0, 1, 2, TimeSpan.FromHours(2));
        await AssertSameAsync("text", "a'\"\\,{}", "NULL", null);
        await AssertSameAsync("text", State.Paid, State.Open);
        await AssertSameAsync<long?>("bigint", long.MinValue, null);
        await AssertSameAsync("boolean", true);
        await AssertSameAsync("numeric", 1.50m, decimal.MaxValue);
        await AssertSameAsync("float8", 0.1, 1e300);
        await AssertSameAsync("real", 0.1f);
        await AssertSameAsync("uuid", Guid.Parse("00112233-4455-6677-8899-aabbccddeeff"));
        await AssertSameAsync<byte[]>("bytea", [0, 255], []);
        await AssertSameAsync("timestamptz", now);
        await AssertSameAsync("timestamptz", now.UtcDateTime);
        await AssertSameAsync("timestamp", now.DateTime);
        await AssertSameAsync("date", new DateOnly(2024, 2, 29));
        await AssertSameAsync("time", TimeOnly.MinValue, new TimeOnly(23, 59, 1, 2, 3));
        await AssertSameAsync<TimeSpan?>("interval", TimeSpan.Zero, new(400, 1, 2, 3, 4, 5), TimeSpan.FromSeconds(-1.5), null);
    }

    [Fact]
    public async Task Number_with_many_trailing_zeros_becomes_a_decimal() =>
        Assert.Equal([100m], await Away.QueryAsync<decimal>($"SELECT 100::numeric(40,30)", cancellation: Cancellation));

    [Fact]
    public async Task Long_number_becomes_a_string_or_a_double_but_is_never_rounded_to_a_decimal()
    {
        Assert.Equal([$"1{new string('0', 30)}"], await Away.QueryAsync<string>($"SELECT 1e30", cancellation: Cancellation));
        Assert.Equal([1e30], await Away.QueryAsync<double>($"SELECT 1e30", cancellation: Cancellation));
        await AssertUnfitAsync<decimal>($"SELECT 1 + 1e-30", "too many digits");
    }

    [Fact]
    public async Task Infinities_become_the_first_and_the_last_value()
    {
        Assert.Equal(
            [DateTimeOffset.MinValue, DateTimeOffset.MaxValue],
            await Away.QueryAsync<DateTimeOffset>($"VALUES (timestamptz '-infinity'), ('infinity')", cancellation: Cancellation));
        Assert.Equal(
            [DateOnly.MinValue, DateOnly.MaxValue],
            await Away.QueryAsync<DateOnly>($"VALUES (date '-infinity'), ('infinity')", cancellation: Cancellation));
        Assert.Equal([DateTime.MaxValue], await Away.QueryAsync<DateTime>($"SELECT date 'infinity'", cancellation: Cancellation));
    }

    [Fact]
    public async Task NaN_and_infinite_numbers_are_doubles_but_no_decimals()
    {
        Assert.Equal(
            [double.NaN, double.NegativeInfinity],
            await Away.QueryAsync<double>($"VALUES ({double.NaN}), ('-Infinity')", cancellation: Cancellation));
        Assert.Equal([float.PositiveInfinity], await Away.QueryAsync<float>($"SELECT numeric 'Infinity'", cancellation: Cancellation));
        await AssertUnfitAsync<decimal>($"SELECT numeric 'NaN'", "NaN");
    }

    [Fact]
    public async Task Times_are_computed_as_intervals()
    {
        var hour = TimeSpan.FromHours(1);
        Assert.Equal([hour], await Away.QueryAsync<TimeSpan>($"SELECT now() - (now() - {hour})", cancellation: Cancellation));
        Assert.Equal(
            [hour * -22, hour * 24],
            await Away.QueryAsync<TimeSpan>($"VALUES (interval '-1 day 2 hours'), ('1 day')", cancellation: Cancellation));
        await AssertUnfitAsync<TimeSpan>($"SELECT interval '1 month'", "without months");
    }

    [Fact]
    public Task End_of_a_day_does_not_become_its_start() => AssertUnfitAsync<TimeOnly>($"SELECT time '24:00'", "before 24:00:00");

    [Fact]
    public async Task Hole_inside_quotes_or_a_comment_is_refused()
    {
        FormattableString[] texts = [$"SELECT '%{1}%'", $"SELECT {1} -- {2}", $"SELECT * FROM t{1}", $"SELECT {1:N2}"];
        foreach (var sql in texts)
        {
            await Assert.ThrowsAsync<FormatException>(() => Away.ExecuteAsync(sql, cancellation: Cancellation));
        }
    }

    [Fact]
    public async Task Result_that_does_not_fit_is_refused()
    {
        await AssertUnfitAsync<int>($"SELECT 1, 2", "has 2 columns");
        await AssertUnfitAsync<int>($"SELECT NULL::int", "is not nullable");
        await AssertUnfitAsync<int>($"SELECT 1.5", "needs");
        await AssertUnfitAsync<int>($"SELECT 1; SELECT 2", "2 statements");
        await AssertUnfitAsync<Total>($"SELECT 'a' AS customer_name WHERE false", "AllPieces");
        await AssertUnfitAsync<int>($"SELECT {new Total("a", 1, 1, default, [])}", "cannot have the type Total");

        var failure =
            await Assert.ThrowsAsync<GeoRequestException>(() => Away.QueryAsync<int>($"SELECT 1 / {0}", cancellation: Cancellation));
        Assert.Equal(("22012", null), (failure.SqlState, failure.ConstraintName));
        failure = await Assert.ThrowsAsync<GeoRequestException>(() => Away.ExecuteAsync($"SELECT {10}, x", cancellation: Cancellation));
        Assert.Equal(("42703", 12), (failure.SqlState, failure.Position));
    }

    // Each value alone, and all of them as an array.
    private async Task AssertSameAsync<T>(string type, params T[] values)
    {
        foreach (var value in values)
        {
            Assert.Equal(value, Assert.Single(await Away.QueryAsync<T>(Cast(value, type), cancellation: Cancellation)));
        }

        Assert.Equal(values, Assert.Single(await Away.QueryAsync<List<T>>(Cast(values, $"{type}[]"), cancellation: Cancellation)));

        static FormattableString Cast(object? value, string type) => FormattableStringFactory.Create($"SELECT {{0}}::{type}", [value]);
    }

    private async Task AssertUnfitAsync<T>(FormattableString sql, string reason) => Assert.Contains(
        reason, (await Assert.ThrowsAsync<GeoMappingException>(() => Away.QueryAsync<T>(sql, cancellation: Cancellation))).Message,
        StringComparison.Ordinal);

    private sealed record Sale(int Id, string CustomerName, int Pieces, State State, DateTimeOffset SoldAt);

    private sealed record Total(string CustomerName, int AllPieces, double Mean, DateTimeOffset Latest, int[] Ids);
}
