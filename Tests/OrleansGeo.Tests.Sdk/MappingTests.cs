using System.ComponentModel.DataAnnotations.Schema;
using System.Text.Json.Serialization;
using OrleansGeo.Tables;
using OrleansGeo.Tables.Mapping;

namespace OrleansGeo.Tests.Sdk;

/// <summary>The mapping of C# types to columns, and the errors for types without a mapping.</summary>
public sealed class MappingTests
{
    [Fact]
    public void Type_is_mapped_to_a_table()
    {
        var spec = RowMap<Visit>.Instance.ToSpec("visits", new TableLocality.Regional("eu"), SurvivalGoal.Region);
        Assert.Equal(
            [
                new("number", DatumType.Int64, Nullable: false), new("where", DatumType.String, Nullable: false),
                new("note", DatumType.String),
            ],
            spec.Columns);
        Assert.Equal(["where", "number"], spec.PrimaryKey);
        Assert.Equal(
            [
                DatumType.String, DatumType.Bool, DatumType.Int64, DatumType.Int64, DatumType.Int64, DatumType.Int64, DatumType.Int64,
                DatumType.Int64, DatumType.Int64, DatumType.Float64, DatumType.Float64, DatumType.Decimal, DatumType.Uuid,
                DatumType.Timestamp, DatumType.Timestamp, DatumType.Bytes, DatumType.String, DatumType.String, DatumType.Json,
                DatumType.Json,
            ],
            RowMap<Everything>.Instance.Columns.Select(column => column.Type));
        Assert.All(RowMap<Everything>.Instance.Columns, column => Assert.False(column.AcceptsNull));
        Assert.All(RowMap<Perhaps>.Instance.Columns.Skip(1), column => Assert.True(column.AcceptsNull));
        Assert.DoesNotContain(RowMap<Perhaps>.Instance.Columns, column => column.Column == "shown");
    }

    [Fact]
    public void Error_of_an_invalid_row_type_names_the_type()
    {
        Refused<HasUlong>("int64 cannot store all values of ulong", nameof(HasUlong.Count), "count");
        Refused<Has<char>>("[Column(TypeName = \"json\")]", "Part", "part");
        Refused<Has<object>>("no column type matches", "Part", "part");
        Refused<Has<(int, int)>>("JSON does not keep the value", "Part", "part");
        Refused<Has<List<object>>>("read as a JsonElement", "Part", "part");
        Refused<Has<Stack<int>>>("opposite order", "Part", "part");
        Refused<Has<Stream>>("JSON cannot create a Stream", "Part", "part");
        Refused<Has<TwoWays[]>>("JSON cannot create a TwoWays", "Part", "part");
        Refused<Has<Has<ReadOnlyList>>>("JSON would lose ReadOnlyList.Items", "Part", "part");
        Refused<Has<HiddenList>>("JSON would lose HiddenList._items", "Part", "part");
        Refused<Has<System.Collections.ObjectModel.ReadOnlyCollection<int>>>("no form in JSON", "Part", "part");
        Refused<HasComputed>("cannot be set", nameof(HasComputed.Twice), "twice");
        Refused<SharesColumn>("has the same column as the property A", nameof(SharesColumn.B), "a");
        Refused<AsksForText>("only json can be set", nameof(AsksForText.A), "a");
        Refused<TwoWays>("needs exactly one public constructor", null, null);
        Refused<StrangeParameter>("has a parameter other", null, null);
        var keyless = Assert.Throws<GeoMappingException>(
            () => RowMap<HasNoKey>.Instance.ToSpec("t", new TableLocality.Regional(), null));
        Assert.Contains("has no key", keyless.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("number", 3_000_000_000L, "Number")]
    [InlineData("number", null, "Number")]
    [InlineData("number", "7", "Number")]
    [InlineData("colour", "Blue", "Colour")]
    [InlineData("colour", "1", "Colour")]
    [InlineData("ratio", 1e300, "Ratio")]
    public void Error_of_a_value_that_a_property_rejects_names_property_and_column(string column, object? value, string property)
    {
        var datum = value switch
        {
            long number => Datum.FromInt64(number),
            double number => Datum.FromFloat64(number),
            string text => Datum.FromString(text),
            _ => Datum.Null,
        };
        var good = new Dictionary<string, Datum>
        {
            ["id"] = Datum.FromString("1"),
            ["number"] = Datum.FromInt64(1),
            ["colour"] = Datum.FromString("Red"),
            ["ratio"] = Datum.FromFloat64(1),
        };
        Assert.Equal(new("1", 1, Colour.Red, 1), RowMap<Strict>.Instance.Read(new([.. good])));
        good[column] = datum;
        var refused = Assert.Throws<GeoMappingException>(() => RowMap<Strict>.Instance.Read(new([.. good])));
        Assert.Equal((property, column), (refused.Property, refused.Column));
        Assert.Contains($"the property {property} of Strict, column {column},", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Error_of_a_value_that_a_column_rejects_names_property_and_column()
    {
        RefusedValue(new("1", 1, (Colour)9, 1), 2, "9 is not a member of Colour");
        RefusedValue(new(null!, 1, Colour.Red, 1), 0, "is null but not nullable");
        RefusedValue(new("\ud800", 1, Colour.Red, 1), 0, "surrogate");
        var local = Assert.Throws<GeoMappingException>(
            () => RowMap<HasDate>.Instance.Write(new(1, new(2026, 1, 1, 0, 0, 0, DateTimeKind.Local)), 1));
        Assert.Contains("must be Utc, not Local", local.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Common_types_are_stored_without_an_attribute()
    {
        Stored(TimeSpan.FromSeconds(-1), DatumType.Int64, "-10000000");
        Stored<TimeOnly?>(new TimeOnly(0, 0, 1), DatumType.Int64, "10000000");
        Stored(new Uri("https://Example.org/a%20b"), DatumType.String, "https://Example.org/a%20b");
        Stored(new OrderId(Guid.AllBitsSet), DatumType.Uuid, $"{Guid.AllBitsSet}");
        Stored(new Name("ann"), DatumType.String, "ann");
        Stored(new Street("High"), DatumType.Json, """{"name":"High"}""");
        Stored(new HasComputed("a"), DatumType.Json, """{"id":"a","twice":"aa"}""");
        Stored<IReadOnlyList<Street>>([new("High")], DatumType.Json, """[{"name":"High"}]""");
        Stored(new Dictionary<string, int[]> { ["a"] = [1] }, DatumType.Json, """{"a":[1]}""");
        Stored<Payment>(new Cash(1), DatumType.Json, """{"amount":1,"kind":"cash"}""");
        Assert.Throws<GeoMappingException>(static () => RowMap<Has<Animal[]>>.Instance.Write(new("1", [new Dog("Rex", 1)]), 1));
        Assert.Throws<ArgumentException>(static () => RowKey.From(new Street("High")));

        static void Stored<T>(T value, DatumType type, string text)
        {
            var stored = RowMap<Has<T>>.Instance.Write(new("1", value), 1);
            Assert.Equal((type, text), (stored.Type, stored.ToString()));
            Assert.Equal(value, RowMap<Has<T>>.Instance.Read(new([new("id", Datum.FromString("1")), new("part", stored)])).Part);
        }
    }

    [Fact]
    public void Instants_keep_their_ticks_before_and_after_1970()
    {
        foreach (var ticks in new[] { -1L, 0, 1, TimeSpan.TicksPerSecond - 1, -TimeSpan.TicksPerSecond - 1 })
        {
            var instant = DateTimeOffset.UnixEpoch.AddTicks(ticks);
            Assert.Equal(instant, Instants.FromDatum(Instants.ToDatum(instant)));
        }

        foreach (var instant in new[] { DateTimeOffset.MinValue, DateTimeOffset.MaxValue })
        {
            Assert.Equal(instant, Instants.FromDatum(Instants.ToDatum(instant)));
        }

        var (seconds, nanos) = Instants.ToDatum(DateTimeOffset.UnixEpoch.AddTicks(-1)).AsTimestamp();
        Assert.Equal((-1L, 999_999_900), (seconds, nanos));
    }

    [Theory]
    [InlineData(DateTimeKind.Unspecified)]
    [InlineData(DateTimeKind.Local)]
    [InlineData(DateTimeKind.Utc)]
    public void Dates_and_datetimes_are_stored_as_written(DateTimeKind kind)
    {
        var (map, stay) = (RowMap<Stay>.Instance, new Stay(new(2024, 2, 29), new DateTime(1969, 12, 31, 23, 59, 59, 250, kind)));
        var (day, at) = (map.Write(stay, 0), map.Write(stay, 1));
        Assert.Equal(("2024-02-29", "1969-12-31T23:59:59.25"), (day.ToString(), at.ToString()));
        Assert.Equal([day, at], RowKey.Of(stay.Id, RowKey.OfDateTime(stay.At!.Value)).Values);
        var read = map.Read(new([new("id", day), new("at", at)]));
        Assert.Equal((stay, DateTimeKind.Unspecified), (read, read.At!.Value.Kind));
        Refused<TextAsDateTime>("datetime for a DateTime", nameof(TextAsDateTime.A), "a");
    }

    [Fact]
    public void Patch_contains_the_named_columns_with_their_last_value()
    {
        var patch = new Patch<City>().Set(city => city.Population, 1).Set(city => city.Mayor, null).Set(city => city.Population, 2);
        Assert.Equal(
            [new("mayor", Datum.Null), new KeyValuePair<string, Datum>("population", Datum.FromInt64(2))],
            patch.Values);
        Assert.Throws<GeoMappingException>(() => patch.Set(city => city.Mayor!.Length, 1));
        Assert.Throws<GeoMappingException>(() => new ScanQuery<City>().Where(_ => "x", ScanOperator.Equal, "x"));
    }

    [Fact]
    public void Increment_contains_the_named_number_columns_with_their_last_value()
    {
        var increment = new Increment<Perhaps>().By(row => row.Number, 1).By(row => row.Price, -0.5m).By(row => row.Ratio, 0.25)
            .By(row => row.Number, -2);
        Assert.Equal(
            [
                KeyValuePair.Create("price", Datum.FromDecimal(-0.5m)), KeyValuePair.Create("ratio", Datum.FromFloat64(0.25)),
                KeyValuePair.Create("number", Datum.FromInt64(-2)),
            ],
            increment.Values);
        var refused = Assert.Throws<GeoMappingException>(() => increment.By(row => row.At, DateTimeOffset.UnixEpoch));
        Assert.Equal(("At", "at"), (refused.Property, refused.Column));
        Assert.Throws<GeoMappingException>(() => increment.By(row => row.Flag, true));
    }

    private static void Refused<TRow>(string words, string? property, string? column)
        where TRow : class
    {
        var refused = Assert.Throws<GeoMappingException>(() => RowMap<TRow>.Instance);
        Assert.Contains(words, refused.Message, StringComparison.Ordinal);
        Assert.Equal((property, column), (refused.Property, refused.Column));
        Assert.Contains(typeof(TRow).Name, refused.Message, StringComparison.Ordinal);
    }

    private static void RefusedValue(Strict row, int position, string words)
    {
        var refused = Assert.Throws<GeoMappingException>(() => RowMap<Strict>.Instance.Write(row, position));
        Assert.Contains(words, refused.Message, StringComparison.Ordinal);
        Assert.Equal(RowMap<Strict>.Instance.Columns[position].Column, refused.Column);
    }

    private sealed record Strict(string Id, int Number, Colour Colour, float Ratio);

    private sealed record HasUlong(string Id, ulong Count);

    private sealed record Has<T>(string Id, T Part);

    private sealed record ReadOnlyList
    {
        public List<int> Items { get; } = [];
    }

    private sealed class HiddenList
    {
        private readonly List<int> _items = [];

        public IReadOnlyList<int> Items => _items;
    }

    [JsonPolymorphic(TypeDiscriminatorPropertyName = "kind")]
    [JsonDerivedType(typeof(Cash), "cash")]
    private abstract record Payment;

    private sealed record Cash(int Amount) : Payment;

    private record Animal(string Name);

    private sealed record Dog(string Name, int Tricks) : Animal(Name);

    private readonly record struct OrderId(Guid Value);

    private sealed record Name(string Value);

    private sealed record Street(string Name);

    private sealed record HasDate(long Id, DateTime At);

    private sealed record Stay(DateOnly Id, [property: Column(TypeName = "datetime")] DateTime? At);

    private sealed record TextAsDateTime([property: Column(TypeName = "datetime")] string A);

    private sealed record HasNoKey(string Name);

    private sealed record HasComputed(string Id)
    {
        public string Twice => Id + Id;
    }

    private sealed record SharesColumn(string A, [property: Column("a")] string B);

    private sealed record AsksForText([property: Column(TypeName = "text")] string A);

    private sealed class TwoWays
    {
        public TwoWays(string id) => Id = id;

        public TwoWays(string id, int _) => Id = id;

        public string Id { get; }
    }

    private sealed class StrangeParameter(string other)
    {
        public string Id { get; set; } = other;
    }
}
