using System.Diagnostics.CodeAnalysis;

namespace OrleansGeo.Schema.Backups;

/// <summary>
/// Checks a header or manifest that was read from a location, so that later steps can rely on it. A checksum does not show this: the header
/// has none, and other programs can write manifests. Pure.
/// </summary>
internal static class ManifestRules
{
    private static readonly long s_millisMax = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    /// <summary>Returns a valid header of a folder unchanged.</summary>
    /// <exception cref="CodecException">It is not valid.</exception>
    public static BackupHeader Checked(BackupHeader header, string folder)
    {
        Require(
            header.Format is >= BackupHeader.FirstFormat and <= BackupHeader.WithFourthVersion,
            $"this version does not know the format {header.Format}");
        Require(header.Folder == folder, $"they belong in the folder {header.Folder}");
        Require(header is { Cluster: not null, Database: not null }, "the cluster or the database is missing");
        Require(header.At > HlcTimestamp.Zero && header.At.WallMillis <= s_millisMax, $"the moment {header.At} is invalid");
        Require(IsWhole(header.Locations) && IsWhole(header.Needs), "a list is incomplete");
        Require(header.Needs.All(IsFolder), "the folder of a backup that it needs is invalid");
        return header;
    }

    /// <summary>Returns a valid manifest of a folder unchanged. Records of a newer version are not valid.</summary>
    /// <exception cref="CodecException">It is not valid.</exception>
    public static BackupManifest Checked(BackupManifest manifest, string folder)
    {
        Require(
            manifest is { Backup: not null, Record: not null } && IsWhole(manifest.Regions) && IsWhole(manifest.Tables),
            "the manifest is incomplete");
        var header = Checked(manifest.Backup, folder);
        manifest.DecodeDatabase();
        var ids = new HashSet<long>();
        foreach (var table in manifest.Tables)
        {
            Require(
                table is { Name: not null, Record: not null } && IsWhole(table.PrimaryKey) && IsWhole(table.Parts) && IsWhole(table.Columns)
                && table.Columns.All(static column => column is { Name: not null, Type: not null }),
                "a table in the manifest is incomplete");
            var record = table.DecodeTable();
            Require(ids.Add(record.Id) && IsConsistent(record), $"the record of the table {table.Name} is invalid");
            Require(SavedSequences.Fit(record, table.Sequences ?? []), $"the sequences of the table {table.Name} are invalid");
            Require(table.Parts.All(part => IsValid(part, header)), $"a part of the table {table.Name} is invalid");
        }

        var parts = manifest.Tables.SelectMany(static table => table.Parts);
        Require(parts.Sum(static part => (decimal)part.Rows + part.Bytes) <= long.MaxValue, "the sizes of the parts are invalid");
        return manifest;
    }

    private static bool IsValid(BackupPart part, BackupHeader header) =>
        part.Home is { Region: not null } && IsWhole(part.Home.Within)
        && (part.Folder == header.Folder || header.Needs.Contains(part.Folder))
        && part.Layer >= 0 && part.Layer <= header.Needs.Length
        && part.LastFile is { } file && RowFile.IsChecksum(file)
        && part is { Rows: >= 0, Bytes: >= 0 };

    // The restore checks the definition of the table with CatalogRules. These are the other fields of its record.
    private static bool IsConsistent(TableDescriptor table)
    {
        var (spec, ids) = (table.Spec, table.ColumnIds);
        string[] names =
            [.. spec.Columns.Select(static column => column.Name), .. table.ColumnHistories.SelectMany(static one => one.FormerNames)];
        return ids.Zip(ids.Skip(1)).All(static pair => pair.First < pair.Second)
            && names.Distinct().Count() == names.Length
            && table.IndexStates.Length == spec.Indexes.Length
            && (spec.Locality is not TableLocality.RegionalByRow byRow || spec.Columns.Any(column => column.Name == byRow.Column));
    }

    private static bool IsFolder(string text) => text.Split('/') is [var name, var id] && BackupNames.IsValid(name) && BackupNames.IsId(id);

    private static bool IsWhole<T>(ImmutableArray<T> list) => !list.IsDefault && list.All(static item => item is not null);

    private static void Require([DoesNotReturnIf(false)] bool isValid, string otherwise)
    {
        if (!isValid)
        {
            throw new CodecException(otherwise);
        }
    }
}
