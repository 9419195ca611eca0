using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using OrleansGeo.Localities;
using OrleansGeo.Protocol;
using OrleansGeo.Schema;
using OrleansGeo.Schema.Backups;

namespace OrleansGeo.Tests.Unit.Parsers;

/// <summary>
/// Tests changed files of a backup. Their checksums fit the changes, so that the parsers see them. See <see cref="ParserProperty"/>.
/// </summary>
public sealed class BackupFormatTests
{
    private const string Folder = "tuesday/20270105-023000-0123456789ab";
    private const string BaseFolder = "monday/20270104-023000-ba9876543210";
    private static readonly string s_checksum = new('a', 64);
    private static readonly DatabaseSpec s_database = new("shop", "east", ["east", "west"]);

    private static readonly BackupHeader s_header = new(
        1, "tuesday", Folder.Split('/')[1], "cluster", "shop", HlcTimestamp.FromMillis(1_799_116_200_000), ["west"], [BaseFolder], "daily");

    private static readonly string?[] s_values =
    [
        null, "null", "[]", "[null]", "{}", "[{}]", "\"\"", "\"../x\"", "\"a\\u0000\"", "-1", "2147483647", "9223372036854775807",
        "\"281474976710655.00000\"",
    ];

    private static readonly byte[] s_headerFile = BackupJson.Format(s_header);

    [Fact]
    public void Changed_header_is_rejected_or_listed() => ParserProperty.Holds("backup header", _ => s_headerFile, RewriteHeader);

    [Fact]
    public void Changed_manifest_is_rejected_or_usable() =>
        ParserProperty.Holds("manifest", prng => BackupJson.Format(Manifest(Table(prng))), RewriteManifest);

    [Fact]
    public void Changed_table_in_a_manifest_is_rejected_or_usable() => ParserProperty.Holds(
        "table in a manifest", Table, record => Read(BackupJson.Format(Manifest(record))).Tables[0].Record, times: 5);

    [Fact]
    public void Changed_database_in_a_manifest_is_rejected_or_usable() => ParserProperty.Holds(
        "database in a manifest", _ => SystemRecords.Encode(3, s_database),
        record => Read(BackupJson.Format(Manifest(Table(new(1))) with { Record = record })).Record);

    [Fact]
    public void Changed_file_of_rows_is_rejected_or_usable() => ParserProperty.Holds("file of rows", Rows, bytes =>
    {
        var file = RowFile.Decode(bytes);
        Assert.Matches("^[0-9a-f]{64}$", file.Previous ?? s_checksum);

        // A restore replaces the id of the partition, and must get the key of a row.
        Assert.All(file.Rows, static row => Assert.True(
            row.Key.Span.StartsWith(TableKeys.IndexPrefix(TableKeys.TableOf(row.Key.Span), TableKeys.PrimaryIndex).Span)));
        return Encode(file);
    });

    [Theory]
    [InlineData(10, 10)]
    [InlineData(4_000, 10)]
    [InlineData(4_000, (4 << 20) - 2_000)]
    [InlineData(10, 5 << 20)]
    public void File_of_rows_holds_long_keys_and_large_rows(int nextBytes, int valueBytes)
    {
        var (next, value) = (new byte[nextBytes], new byte[valueBytes]);
        new Prng(1).Fill(next);
        new Prng(2).Fill(value);
        var row = new FoundValue(TableKeys.Row(7, TableKeys.PrimaryIndex, Datum.FromInt64(1)), new(5), value);
        var file = RowFile.Decode(Encode(new(s_checksum, new(next), [row])));
        Assert.Equal((s_checksum, new Key(next), row.Key), (file.Previous, file.Next, Assert.Single(file.Rows).Key));
        Assert.True(value.AsSpan().SequenceEqual(file.Rows[0].Value));
    }

    [Fact]
    public void Manifest_with_a_changed_checksum_file_is_damaged()
    {
        var manifest = BackupJson.Format(Manifest(Table(new(1))));
        ParserProperty.Holds("checksum of a manifest", _ => ChecksumLine(manifest), line =>
        {
            var stored = BackupFolder.Describe(Folder, s_headerFile, manifest, line);
            Assert.Equal(line.AsSpan().SequenceEqual(ChecksumLine(manifest)), stored.Info!.IsComplete);
            return stored.Damage is null ? line : throw new RefusedException(stored.Damage);
        });
    }

    // Random changes of bytes seldom leave valid JSON.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Each_missing_or_wrong_member_is_rejected_or_usable(bool isManifest)
    {
        var valid = isManifest ? BackupJson.Format(Manifest(Table(new(1)))) : s_headerFile;
        var refused = 0;
        foreach (var (position, value) in Enumerable.Range(0, Below(JsonNode.Parse(valid)!).Count())
            .SelectMany(static _ => s_values, static (position, value) => (position, value)))
        {
            var root = JsonNode.Parse(valid)!;
            var node = Below(root).ElementAt(position);
            var change = $"{node.GetPath()} = {value ?? "nothing"}";
            Replace(node, value);
            var bytes = Encoding.UTF8.GetBytes(root.ToJsonString());
            var thrown = Record.Exception(() => isManifest ? RewriteManifest(bytes) : RewriteHeader(bytes));
            Assert.True(thrown is null or RefusedException { Message.Length: > 0 }, $"{change}: {thrown}");
            refused += thrown is null ? 0 : 1;
        }

        Assert.NotEqual(0, refused);
    }

    private static IEnumerable<JsonNode> Below(JsonNode node) =>
        ((node as JsonObject)?.Select(static member => member.Value) ?? node as JsonArray ?? [])
            .SelectMany(static child => Below(child!).Prepend(child!));

    private static void Replace(JsonNode node, string? json)
    {
        if (json is null)
        {
            _ = node.Parent is JsonObject owner ? owner.Remove(node.GetPropertyName()) : node.Parent!.AsArray().Remove(node);
        }
        else if (node.Parent is JsonObject owner)
        {
            owner[node.GetPropertyName()] = JsonNode.Parse(json);
        }
        else
        {
            node.Parent![node.GetElementIndex()] = JsonNode.Parse(json);
        }
    }

    private static byte[] RewriteHeader(byte[] bytes)
    {
        var stored = Describe(bytes, null);
        return stored.Header is null ? throw new RefusedException(stored.Damage!) : BackupJson.Format(stored.Header);
    }

    private static byte[] RewriteManifest(byte[] bytes) => BackupJson.Format(Read(bytes));

    // The result travels to the node of the request, which shows the moment as a time.
    private static StoredBackup Describe(byte[] header, byte[]? manifest)
    {
        var stored = BackupFolder.Describe(Folder, header, manifest, manifest is null ? null : ChecksumLine(manifest));
        _ = DateTimeOffset.FromUnixTimeMilliseconds(stored.Info?.At.WallMillis ?? 0);
        return BackupJson.Decode<TaskResult>(BackupJson.Encode(new TaskResult(new()) { Backups = [stored] }).AsSpan()).Backups[0];
    }

    // Uses the manifest as a verification and a restore do.
    private static BackupManifest Read(byte[] bytes)
    {
        var stored = Describe(s_headerFile, bytes);
        var manifest = stored.Manifest ?? throw new RefusedException(stored.Damage!);
        _ = BackupVerification.Begin("local", manifest);
        var database = RegionMapping.None.Map(manifest.DecodeDatabase().Spec);
        Accept(CatalogRules.Check(database, s_database.Regions.ToHashSet()));
        foreach (var table in manifest.Tables)
        {
            Assert.All(table.Parts, static part =>
            {
                Assert.Matches("^[a-z][a-z0-9_-]*/[0-9a-f-]+/[0-9a-f]{64}$", $"{part.Folder}/{part.LastFile}");
                Assert.InRange(2L * part.Layer, 0, int.MaxValue - 1);
            });
            var (original, nextId) = (table.DecodeTable(), 100L);
            Accept(RestoredTables.Check(original, "copy", database, RegionMapping.None, database.Regions));
            var created = RestoredTables.Create(original, "copy", database, RegionMapping.None, ref nextId);
            Accept(RestoredTables.CheckHomes(original, table.Parts, created, database, RegionMapping.None));
            _ = RowLayout.Of(SystemRecords.DecodeTable(SystemRecords.Encode(created), HlcTimestamp.Zero).Info);
        }

        return manifest;

        static void Accept(GeoError? error) => _ = error is null ? true : throw new RefusedException(error.Detail);
    }

    private static byte[] ChecksumLine(byte[] manifest) =>
        Encoding.ASCII.GetBytes($"{Convert.ToHexStringLower(SHA256.HashData(manifest))}  manifest.json\n");

    private static BackupManifest Manifest(byte[] table)
    {
        ImmutableArray<BackupPart> parts =
        [
            new(7, new("east", []), BaseFolder, 0, null, s_checksum, 20, 900),
            new(7, new("east", []), Folder, 1, null, s_checksum, 2, 90),
            new(8, new("west", ["west"]), Folder, 1, "west", s_checksum, 1, 50),
        ];
        return new(
            s_header, s_database.Regions, SystemRecords.Encode(3, s_database),
            [new("items", [new(1, "id", "string")], ["id"], table, parts)]);
    }

    private static byte[] Table(Prng prng)
    {
        TableLocality[] localities =
        [
            new TableLocality.Regional("east"), new TableLocality.Global(),
            new TableLocality.RegionalByRow("region", new([new("west", [new("id", [Datum.FromString("w")])]), new("east", [])])),
        ];
        ImmutableArray<ColumnSpec> columns =
        [
            new("id", DatumType.String, false), new("n", DatumType.Decimal), new("until", DatumType.Timestamp),
            new("note", DatumType.String, true, Datum.FromString("none")), new("region", DatumType.String),
        ];
        var spec = new TableSpec("items", columns, ["id"], localities[prng.Below(localities.Length)])
        {
            Indexes = [new("byNote", ["lower(note)"], true)],
            Expiry = new("until", TimeSpan.FromMinutes(1)),
        };
        return SystemRecords.Encode(new TableDescriptor(7, "shop", spec, [1, 2, 4, 5, 6], 3, "east", SurvivalGoal.Zone)
        {
            Partitions = [new(7, "east")],
            IndexStates = [new(9, IndexPhase.Ready)],
            AddedDefaults = [new(5, Datum.FromString("none"))],
            ColumnHistories = [new(2) { FormerNames = ["m"], FormerType = DatumType.Int64 }],
            HighestDroppedColumnId = 3,
        });
    }

    private static byte[] Encode(RowFile file)
    {
        var builder = new RowFileBuilder();
        builder.Add(file.Rows);
        byte[] bytes = [.. builder.Complete(file.Previous, file.Next)];
        builder.Release();
        return bytes;
    }

    private static byte[] Rows(Prng prng)
    {
        FoundValue[] rows =
        [
            .. Enumerable.Range(0, prng.Below(4)).Select(i => new FoundValue(
                KeyOf(i), new(prng.NextUInt64()), prng.Chance(0.3) ? null : RowCodec.Encode([new(2, Datum.FromInt64(i))]))),
        ];
        return Encode(new(prng.Chance(0.5) ? s_checksum : null, KeyOf(9), rows));

        static Key KeyOf(int i) => TableKeys.Row(7, TableKeys.PrimaryIndex, Datum.FromInt64(i));
    }
}
