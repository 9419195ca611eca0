using System.Linq.Expressions;
using System.Text.Json.Serialization;
using OrleansGeo.Tables;

namespace OrleansGeo.Tests.Sdk;

/// <summary>A predicate selects the same rows on the nodes as in C#, or is refused.</summary>
public sealed class PredicateTests(EmbeddedFixture cluster) : IClassFixture<EmbeddedFixture>
{
    private static readonly Item[] s_items =
    [
        new(new(1), 1, null, 1.5m, 0.1f, Colour.Red, true, null, null, TimeSpan.FromHours(1), []),
        new(new(2), 5, 5, 5m, 0.5f, Colour.Green, false, "a", new("Oslo", 3, Colour.Red), TimeSpan.FromHours(2), ["x"]),
        new(new(3), 9, 9, 9.25m, 0.9f, Colour.Red, false, "b", new("Rome", 12, Colour.Green), TimeSpan.FromDays(1), ["x", "y"]),
    ];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Nodes_select_the_same_rows_as_Csharp()
    {
        var items = await FillAsync("selected");
        (string? none, int? nothing, var some, var all) = (null, null, "a", true);
        (int[] numbers, List<string?> notes, HashSet<Colour> colours) = ([1, 9], [null, "b"], [Colour.Green]);
        var many = Enumerable.Range(6, 99).Select(static number => (int?)number).ToList();
        Expression<Func<Item, bool>>[] predicates =
        [
            x => x.Price > 5, x => 5 > x.Price, x => x.Small >= 5, x => x.Small < 7L, x => x.Ratio == 0.1f, x => x.Ratio > 0.1,
            x => x.Count > 5, x => x.Count != 5, x => x.Count == null, x => x.Count.HasValue && x.Count.Value <= 5, x => x.Count < nothing,
            x => x.Note != some, x => x.Note == none, x => x.IsSold, x => x.IsSold == all, x => x.Colour == Colour.Red,
            x => x.Id == new ItemId(2), x => x.Id.Value > 1, x => x.Took > TimeSpan.FromHours(1), x => numbers.Contains(x.Small),
            x => notes.Contains(x.Note), x => colours.Contains(x.Colour), x => Array.Empty<int>().Contains(x.Small),
            x => new[] { none }.Contains(x.Note), x => many.Contains(x.Count),
            x => x.Place != null && x.Place.City == "Oslo", x => x.Place == null || x.Place.Floor > 5,
            x => x.Place != null && x.Place.Door == Colour.Green, x => all || x.Price > 5, x => x.Price > 5 && !all,
            x => none == null || x.Note == none.Trim(), x => (x.Price > 5 || x.Note == null) && !(x.Count > 5 && x.Colour != Colour.Green),
        ];
        foreach (var predicate in predicates.Concat(predicates.Select(Negate)))
        {
            var found = await items.Where(predicate).Select(static item => item.Id.Value).ToListAsync(Cancellation);
            var expected = s_items.Where(predicate.Compile()).Select(static item => item.Id.Value);
            Assert.Equal($"{predicate}: {string.Join(' ', expected)}", $"{predicate}: {string.Join(' ', found)}");
        }

        static Expression<Func<Item, bool>> Negate(Expression<Func<Item, bool>> one) =>
            Expression.Lambda<Func<Item, bool>>(Expression.Not(one.Body), one.Parameters);
    }

    [Fact]
    public async Task Predicates_apply_to_counts_and_transactions()
    {
        var items = await FillAsync("required");
        Assert.Equal(1, await items.Where(x => x.Price > 2).Where(x => x.Colour == Colour.Red).CountAsync(Cancellation));
        await RequireAsync(new(3));
        await Assert.ThrowsAsync<GeoConditionException>(() => RequireAsync(new(2)));
        var read = (await items.GetAsync(RowKey.From(new ItemId(3)), cancellation: Cancellation)).Value!;
        Assert.Equal(s_items[2] with { Tags = read.Tags }, read);
        Assert.Equal(s_items[2].Tags, read.Tags);

        Task RequireAsync(ItemId id) => cluster.Database(cluster.HomeStore)
            .TransactAsync(t => t.Require(items, RowKey.From(id), x => x.Price > 5), cancellation: Cancellation);
    }

    [Fact]
    public void Predicate_without_an_equivalent_is_refused()
    {
        var anyCase = new HashSet<string?>(StringComparer.OrdinalIgnoreCase) { "A" };
        Expression<Func<Item, bool>>[] predicates =
        [
            x => x.Price * 2 > 5, x => x.Small == x.Count, x => x.Note!.Length > 1, x => x.Note!.StartsWith('a'),
            x => "ab".Contains(x.Note!),
            x => x.Colour > Colour.Red, x => x.Small > 1.5, x => (int)x.Price == 1, x => (byte)x.Count! == 1, x => x.Tags.Contains("x"),
            x => x.Tags.Count > 1, x => anyCase.Contains(x.Note), x => x.Place == s_items[1].Place, x => x.Took.Hours > 1,
            x => x.Place!.Hidden == 1, x => x.Place!.IsHigh, x => x.IsSold ^ true, x => x == s_items[0],
        ];
        Assert.All(predicates, static predicate => Assert.Contains(
            "the nodes cannot evaluate", Assert.Throws<GeoMappingException>(() => new ScanQuery<Item>().Where(predicate)).Message,
            StringComparison.Ordinal));
    }

    private async Task<GeoTable<Item>> FillAsync(string name)
    {
        var items = await cluster.Database(cluster.HomeStore).EnsureTableAsync<Item>(name, cancellation: Cancellation);
        foreach (var item in s_items)
        {
            await items.PutAsync(item, cancellation: Cancellation);
        }

        return items;
    }

    private readonly record struct ItemId(long Value);

    private sealed record Place([property: JsonPropertyName("town")] string City, int Floor, Colour Door)
    {
        public bool IsHigh => Floor > 5;

        [JsonIgnore]
        public int Hidden { get; init; }
    }

    private sealed record Item(
        ItemId Id, byte Small, int? Count, decimal Price, float Ratio, Colour Colour, bool IsSold, string? Note, Place? Place,
        TimeSpan Took,
        List<string> Tags);
}
