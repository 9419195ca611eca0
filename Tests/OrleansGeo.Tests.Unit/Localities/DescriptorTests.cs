using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using OrleansGeo.Protocol;

namespace OrleansGeo.Tests.Unit.Localities;

/// <summary>Tests that the records of tables and databases store every property of the model, in a format that fits it.</summary>
public sealed class DescriptorTests
{
    private static readonly DatabaseSpec s_database = new("app", "east", ["east"]) { SuperRegions = [new("all", ["east"])] };
    private static readonly CheckSpec s_check = new("positive", "n > 0");
    private static readonly ForeignKeySpec s_key = new("up", ["n"], "items", ["id"]) { Link = new([2], 7, [1]) };

    private static readonly TableDescriptor s_plain = new(
        7, "app", new("items", [new("id", DatumType.Int64, false)], ["id"], new TableLocality.Regional()), [1], 1, "east",
        SurvivalGoal.Zone);

    // It has a value of every record that the old formats store.
    private static readonly TableDescriptor s_released = s_plain with
    {
        Spec = s_plain.Spec with
        {
            Columns = [new("n", DatumType.Int64) { Sequence = new() }, new("at", DatumType.Timestamp)],
            Indexes = [new("byN", ["n"])],
            Checks = [s_check],
            ForeignKeys = [s_key],
            Expiry = new("at", TimeSpan.FromSeconds(1)),
        },
        ColumnIds = [1, 2],
        StoredExpiryColumnId = 2,
        IndexStates = [new(9, IndexPhase.Ready)],
        Earlier = [new(s_plain, new(1))],
        AddedDefaults = [new(1, Datum.FromInt64(1))],
        ColumnHistories = [new(1)],
        PendingChecks = [new("op", s_check)],
        PendingType = new("op", 1, "integer"),
        Referrers = [new(7, [1])],
        FormerLayouts = [new(new(1), 1, [])],
    };

    private static readonly TableDescriptor s_newer = s_released with
    {
        Spec = s_released.Spec with
        {
            Columns = s_released.Spec.Columns.SetItem(0, s_released.Spec.Columns[0] with { SequenceLimits = new(1, 9, false) }),
        },
        Hold = new("draft") { Next = s_plain },
        Lineage = new(5, 6, new(1)),
        RemovedForeignKeys = [new(8, "lines", s_key)],
    };

    // Other properties must agree with these.
    private static readonly string[] s_dependent =
        ["TableDescriptor.ColumnIds", "TableDescriptor.StoredExpiryColumnId", "TableExpiry.Column"];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Every_property_of_a_table_is_stored(bool isNewer) => AssertStored(isNewer ? s_newer : s_released, Stored);

    [Fact]
    public void Every_property_of_a_database_is_stored() =>
        AssertStored(s_database, static spec => SystemRecords.DecodeDatabase(SystemRecords.Encode(3, spec), default).Spec);

    // Each line of the file has a record of the same position here, as an old build has written it. The file never changes.
    [Fact]
    public void Records_of_every_old_format_are_read()
    {
        var indexed = s_plain with { Spec = s_plain.Spec with { Indexes = s_released.Spec.Indexes }, IndexStates = s_released.IndexStates };
        var altered = s_released with
        {
            Spec = s_released.Spec with
            {
                Columns = [s_released.Spec.Columns[0] with { SqlType = "integer", SequenceRestart = 5 }, s_released.Spec.Columns[1]],
                Indexes = [new("byN", ["n"], Unique: true) { Role = IndexRole.Unique }],
                PrimaryKeyName = "items_pkey",
                KeepVersions = TimeSpan.FromHours(2),
            },
            HighestDroppedColumnId = 4,
            FormerNames = ["things"],
            GatherRegion = "east",
        };
        object[] records =
        [
            s_database with { SuperRegions = [] }, s_database, s_plain, s_plain with { Spec = s_plain.Spec with { Failover = ["west"] } },
            s_plain with { Becomes = new TableLocality.Global() }, indexed, indexed with { MinSchemaVersion = 1 },
            s_plain with { Earlier = s_released.Earlier }, s_plain with { AddedDefaults = s_released.AddedDefaults }, altered,
        ];
        var stored = File.ReadAllLines(GoldenFile()).Select(Convert.FromBase64String).ToArray();

        Assert.Equal([1, 2, 1, 2, 3, 4, 5, 6, 7, 8], stored.Select(static bytes => (int)bytes[0]));
        Assert.Equal(records.Select(Show), stored.Select((bytes, i) => Show(Decode(bytes, records[i]))));
        Fuzz.Bytes(stored[^1], static bytes => SystemRecords.DecodeTable(bytes, default));

        static object Decode(byte[] bytes, object model) =>
            model is TableDescriptor ? SystemRecords.DecodeTable(bytes, default).Info : SystemRecords.DecodeDatabase(bytes, default).Spec;
    }

    // The hash of a request to create a database must be equal on nodes of this and the previous release.
    [Fact]
    public void The_hash_input_of_a_plain_database_is_its_old_record() =>
        Assert.Equal(Convert.FromBase64String(File.ReadAllLines(GoldenFile())[1])[2..], OldRecords.HashInputOf(s_database)[2..]);

    // Cluster version 3 is released, so this hash never changes. A new property needs a later version.
    [Fact]
    public void The_descriptors_of_version_three_keep_their_bytes()
    {
        var records = VariantsOf(s_newer, "").OrderBy(static one => one.Path, StringComparer.Ordinal)
            .Select(static one => SystemRecords.Encode((TableDescriptor)one.Value))
            .Concat(VariantsOf(s_database with { Schemas = ["sales"] }, "").OrderBy(static one => one.Path, StringComparer.Ordinal)
                .Select(static one => SystemRecords.Encode(3, (DatabaseSpec)one.Value)));
        byte[] all = [.. records.Where(static record => record[1] == 3).SelectMany(static record => record)];

        Assert.Equal("42f9fdb99f06ba4b", Convert.ToHexStringLower(SHA256.HashData(all))[..16]);
    }

    [Fact]
    public void The_public_model_of_a_table_has_the_values_of_its_descriptor()
    {
        var table = s_newer with
        {
            Partitions = [new(7, "west")],
            MinSchemaVersion = 1,
            Becomes = new TableLocality.Global(),
            FormerNames = ["things"],
            HighestDroppedColumnId = 4,
        };
        var info = table.ToInfo();
        var plain = typeof(TableInfo).GetProperties().Where(static one => one.Name != nameof(TableInfo.Earlier));

        Assert.All(plain, one => Assert.Equal(typeof(TableDescriptor).GetProperty(one.Name)!.GetValue(table), one.GetValue(info)));
        Assert.Equal((5, s_check, s_plain.Spec), (info.Identity, info.PendingChecks[0], info.Earlier[0].Table.Spec));
    }

    [Fact]
    public void The_expiry_of_a_descriptor_follows_its_renamed_column()
    {
        var columns = s_newer.Spec.Columns.SetItem(1, new("until", DatumType.Timestamp));

        Assert.Equal("until", Stored(s_newer with { Spec = s_newer.Spec with { Columns = columns } }).Spec.Expiry?.Column);
    }

    [Fact]
    public void Changed_bytes_of_a_descriptor_are_read_or_refused() =>
        Fuzz.Bytes(SystemRecords.Encode(s_newer), static bytes => SystemRecords.DecodeTable(bytes, default));

    private static string GoldenFile([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "golden", "old-records.txt");

    private static TableDescriptor Stored(TableDescriptor table) => SystemRecords.DecodeTable(SystemRecords.Encode(table), default).Info;

    // One property changes at a time, so that no other one chooses the format for it.
    private static void AssertStored<T>(T model, Func<T, T> store)
        where T : notnull
    {
        var variants = VariantsOf(model, "").DistinctBy(static one => one.Path).ToArray();
        Assert.NotEmpty(variants);
        Assert.Empty(variants.Where(one => Show(store((T)one.Value)) != Show(one.Value)).Select(static one => one.Path));
    }

    private static IEnumerable<PropertyInfo> PropertiesOf(Type type) => type
        .GetProperties(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
        .Where(static one => one.CanWrite);

    private static bool IsRecord(Type type) =>
        (type.Assembly == typeof(TableDescriptor).Assembly || type.Assembly == typeof(TableSpec).Assembly) && type.IsClass
        && !IsLocality(type);

    private static bool IsLocality(Type type) => type.IsAssignableTo(typeof(TableLocality));

    private static IEnumerable<(string Path, object Value)> VariantsOf(object record, string path) =>
        from property in PropertiesOf(record.GetType())
        where !s_dependent.Contains($"{record.GetType().Name}.{property.Name}")
        from other in OthersOf(property.PropertyType, property.GetValue(record), $"{path}.{property.Name}")
        select (other.Path, With(record, property, other.Value));

    private static IEnumerable<(string Path, object Value)> OthersOf(Type type, object? value, string path)
    {
        var item = type.Name == typeof(ImmutableArray<>).Name ? type.GenericTypeArguments[0] : null;
        if (value is null || item is null)
        {
            return value is not null && IsRecord(type) ? VariantsOf(value, path) : Other(type, value, path) is { } one ? [(path, one)] : [];
        }

        object[] items = [.. ((IEnumerable)value).Cast<object>()];
        return OthersOf(item, items.FirstOrDefault(), path).Select(one => (one.Path, ListOf(item, [one.Value, .. items.Skip(1)])));
    }

    // Returns null for a record that the model above has in another place.
    private static object? Other(Type type, object? value, string path) => (Nullable.GetUnderlyingType(type) ?? type) switch
    {
        var plain when plain == typeof(string) => $"{value}x",
        var plain when plain == typeof(bool) => value is not true,
        var plain when plain == typeof(int) => (value as int? ?? 0) + 1,
        var plain when plain == typeof(long) => (value as long? ?? 0) + 1,
        var plain when plain == typeof(TimeSpan) => TimeSpan.FromHours(1),
        var plain when plain == typeof(HlcTimestamp) => HlcTimestamp.FromMillis(77),
        var plain when plain == typeof(Datum) => Datum.FromInt64(77),
        var plain when plain == typeof(ColumnValue) => new ColumnValue(2, Datum.Null, KeepsNull: true),
        var plain when plain == typeof(ObjectUse) => new ObjectUse(5, 2, UserKind.Routine, 3),
        var plain when plain == typeof(ViewSpec) =>
            new ViewSpec("SELECT a FROM ", [new(14, 5, "t", [new(1, "a")])], [new("b", "a", "a comment")], ViewCheckOption.Local),
        var plain when plain == typeof(ExpressionTree) => new ExpressionTree([1, 2], ["n"], [new(1, 5, 2, "f")], NeedsSql: true),
        var plain when plain == typeof(SequenceIds) => new SequenceIds([5, 6]),
        var plain when plain == typeof(TableOrigin) => new TableOrigin("instance", 5, HlcTimestamp.FromMillis(77)),
        var plain when plain == typeof(TypeCopy) => new TypeCopy(5, 4, [1, 2]),
        var plain when plain == typeof(IndexOrder) => new IndexOrder(IsDescending: true, HasNullsFirst: false),
        var plain when plain == typeof(CollationSpec) => new CollationSpec("public", "ci", "und", IsDeterministic: true),
        var plain when plain == typeof(RoutineSpec) => new RoutineSpec(1, "CREATE FUNCTION", "a comment"),
        var plain when plain == typeof(TriggerSpec) =>
            new TriggerSpec(1, "audit", true, true, [TriggerEvent.Update], [2], "new.$2 > 0", ["a"], IsDisabled: true, "gone", "added"),
        var plain when plain == typeof(TableLocality) => new TableLocality.Global { Except = ["west"] },
        var plain when plain == typeof(ImmutableSortedDictionary<string, string>) => DatabaseSpec.NoTexts.Add("public", "x"),
        { IsEnum: true } plain => Enum.GetValues(plain).Cast<object>().Last(one => !one.Equals(value)),
        var plain when IsRecord(plain) && HasRecord(s_newer, plain) => null,
        _ => throw new InvalidOperationException($"give this test a value for {path}"),
    };

    private static bool HasRecord(object? value, Type type) => value?.GetType() == type || value switch
    {
        null or string => false,
        IEnumerable items => items.Cast<object>().Any(one => HasRecord(one, type)),
        _ => IsRecord(value.GetType()) && PropertiesOf(value.GetType()).Any(one => HasRecord(one.GetValue(value), type)),
    };

    private static object With(object record, PropertyInfo property, object value)
    {
        var copy = record.GetType().GetMethod("<Clone>$")!.Invoke(record, null)!;
        property.SetValue(copy, value);
        return copy;
    }

    private static object ListOf(Type item, object[] items)
    {
        var array = Array.CreateInstance(item, items.Length);
        Array.Copy(items, array, items.Length);
        return typeof(System.Runtime.InteropServices.ImmutableCollectionsMarshal).GetMethod("AsImmutableArray")!
            .MakeGenericMethod(item).Invoke(null, [array])!;
    }

    private static string Show(object? value) => value switch
    {
        null or string => $"{value ?? "null"}",
        IEnumerable items => $"[{string.Join(", ", items.Cast<object>().Select(Show))}]",
        _ when IsRecord(value.GetType()) || IsLocality(value.GetType()) =>
            $"{value.GetType().Name}({string.Join(", ", PropertiesOf(value.GetType()).Select(one => Show(one.GetValue(value))))})",
        _ => $"{value}",
    };
}
