using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;

namespace OrleansGeo.Schema.Backups;

/// <summary>
/// Reads and writes the files of one backup in one location. The header is written first and deleted last, and the manifest the other way
/// round. A backup is complete only with both, so a manifest that arrives after a deletion does not bring the backup back.
/// </summary>
internal sealed partial class BackupFolder(IBackupLocation location, string folder)
{
    /// <summary>Test builds only: files are used without comparing their checksums.</summary>
    public const string BugTrustsFiles = "backups.trusts-files";

    private const string HeaderFile = "backup.json";
    private const string ManifestFile = "manifest.json";
    private const string ChecksumFile = "manifest.sha256";
    private const int DeletesPerCall = 1_000;
    private const int ParallelDeletes = 16;
    private const int HashedAtOnce = 64 << 10;
    private Task<byte[]?>? _header;

    public IBackupLocation Location => location;

    public Task WriteHeaderAsync(BackupHeader header) => location.WriteAsync(PathOf(HeaderFile), BackupJson.Format(header));

    public async Task<bool> HasHeaderAsync() => await location.ReadAsync(PathOf(HeaderFile)) is not null;

    public async Task WriteManifestAsync(BackupManifest manifest)
    {
        var bytes = BackupJson.Format(manifest);
        await location.WriteAsync(PathOf(ChecksumFile), ChecksumLine(bytes));
        await location.WriteAsync(PathOf(ManifestFile), bytes);
    }

    public async Task WriteErasureAsync(string operation, ErasureNote note)
    {
        if (await HasHeaderAsync())
        {
            await location.WriteAsync(PathOf($"erased-{operation}.json"), BackupJson.Format(note));
        }
    }

    /// <summary>Returns the notes that erasures have added.</summary>
    /// <exception cref="BackupTaskException">A file is damaged.</exception>
    public async Task<ErasureNote[]> ReadErasuresAsync()
    {
        var notes = new List<ErasureNote>();
        foreach (var file in (await location.ListSomeAsync(folder, ErasureFile().IsMatch, int.MaxValue)).Order(StringComparer.Ordinal))
        {
            try
            {
                notes.Add(BackupJson.Parse<ErasureNote>(await location.ReadAsync(PathOf(file)) ?? throw Missing(PathOf(file))));
            }
            catch (CodecException unreadable)
            {
                throw new BackupTaskException(TaskProblem.Failed, $"the file {PathOf(file)} cannot be read: {unreadable.Message}");
            }
        }

        return [.. notes];
    }

    /// <summary>Reads header and manifest. Damaged files are read twice, because the damage may have happened on their way.</summary>
    public async Task<StoredBackup> ReadAsync()
    {
        for (var isLast = false; ; isLast = true)
        {
            _header = location.ReadAsync(PathOf(HeaderFile));
            var files = await Task.WhenAll(_header, location.ReadAsync(PathOf(ManifestFile)), location.ReadAsync(PathOf(ChecksumFile)));
            var stored = await location.ComputeAsync(() => Describe(folder, files[0], files[1], files[2]));
            if (isLast || ((files[0] is null || stored.Header is not null) && (files[1] is null || stored.Manifest is not null)))
            {
                return stored;
            }
        }
    }

    /// <summary>Describes the folder after <see cref="ReadAsync"/> has failed or taken too long.</summary>
    public async Task<StoredBackup> DescribeUnreadableAsync(string reason)
    {
        byte[]? header = null;
        if (_header is { IsCompletedSuccessfully: true })
        {
            header = await _header;
        }

        var stored = Describe(folder, header, null, null);
        var unknown = new BackupInfo(BackupNames.NameIn(folder), string.Empty, BackupNames.MomentOf(folder), false, [], [], 0, 0, null);
        return stored with { Info = stored.Header is null ? unknown : stored.Info, Damage = reason, IsUnavailable = true };
    }

    /// <summary>Writes a file of rows. Returns its checksum and size.</summary>
    public async Task<(string Checksum, int Bytes)> WriteRowsAsync(RowFileBuilder file, string? previous, Key next, bool inSmallPieces)
    {
        var (bytes, checksum) = await location.ComputeAsync(() =>
        {
            var encoded = file.Complete(previous, next);
            return (encoded, ChecksumOfRows(encoded));
        });
        var path = PathOfRows(checksum);
        if (inSmallPieces)
        {
            await location.WriteInSmallPiecesAsync(path, bytes);
        }
        else
        {
            await location.WriteAsync(path, bytes);
        }

        return (checksum, bytes.Count);
    }

    /// <summary>Reads a file of rows and compares its checksum. Only the second wrong answer counts.</summary>
    /// <exception cref="BackupTaskException">The file is missing or damaged.</exception>
    public async Task<RowFile> ReadRowsAsync(string checksum)
    {
        var path = PathOfRows(checksum);
        for (var isLast = false; ; isLast = true)
        {
            var bytes = await location.ReadAsync(path);
            if (bytes is not null && await location.ComputeAsync(() =>
                ChecksumOfRows(bytes) == checksum || PlantedBug.Is(BugTrustsFiles) ? DecodeRows(path, bytes) : null) is { } file)
            {
                return file;
            }

            if (isLast)
            {
                throw bytes is null ? Missing(path)
                    : new(TaskProblem.Failed, $"the file {path} is damaged: its checksum differs from its name");
            }
        }
    }

    /// <summary>Checks that a file of rows exists, without reading it.</summary>
    /// <exception cref="BackupTaskException">The file is missing.</exception>
    public async Task FindRowsAsync(string checksum)
    {
        if (!await location.ExistsAsync(PathOfRows(checksum)))
        {
            throw Missing(PathOfRows(checksum));
        }
    }

    public Task DeleteRowsAsync(string checksum) => location.DeleteAsync(PathOfRows(checksum));

    public Task DeleteManifestAsync() => location.DeleteAsync(PathOf(ManifestFile));

    /// <summary>Deletes some files of the backup, and no others. Returns true when none is left.</summary>
    public async Task<bool> DeleteSomeAsync()
    {
        var files = await location.ListSomeAsync(folder, static file => file != HeaderFile && OwnFile().IsMatch(file), DeletesPerCall);
        foreach (var some in files.Chunk(ParallelDeletes))
        {
            await Task.WhenAll(some.Select(file => location.DeleteAsync(PathOf(file))));
        }

        if (files.Count < DeletesPerCall)
        {
            await location.DeleteAsync(PathOf(HeaderFile));
        }

        return files.Count < DeletesPerCall;
    }

    /// <summary>Describes a folder, given the content of its files; null for one that is missing. Never throws.</summary>
    internal static StoredBackup Describe(string folder, byte[]? headerFile, byte[]? manifestFile, byte[]? checksumFile)
    {
        var stored = new StoredBackup(folder, Damage: $"{folder}/{HeaderFile} is missing");
        try
        {
            if (headerFile is null)
            {
                return stored;
            }

            var header = ManifestRules.Checked(BackupJson.Parse<BackupHeader>(headerFile), folder);
            stored = header.PartOf is { } main
                ? new(folder, header, Damage: $"this location has only the rows of some regions; use the backup in the location {main}")
                : new(folder, header, InfoOf(header), Damage: "it has no manifest, because it is being written or was never finished");
            return manifestFile is null ? stored
                : !ChecksumLine(manifestFile).AsSpan().SequenceEqual(checksumFile)
                    ? stored with { Damage = $"{folder}/{ManifestFile} is damaged: its checksum differs from {ChecksumFile}" }
                : Complete(ManifestRules.Checked(BackupJson.Parse<BackupManifest>(manifestFile), folder), folder);
        }
        catch (CodecException unreadable)
        {
            return stored with { Damage = $"the files in {folder} cannot be read: {unreadable.Message}" };
        }
    }

    private static StoredBackup Complete(BackupManifest manifest, string folder)
    {
        var header = manifest.Backup;
        BackupPart[] own = [.. manifest.Tables.SelectMany(static table => table.Parts).Where(part => part.Folder == folder)];
        var info = InfoOf(header) with
        {
            IsComplete = true,
            Tables = [.. manifest.Tables.Select(static table => table.DecodeTable().Spec.Name)],
            Rows = own.Sum(static part => part.Rows),
            Bytes = own.Sum(static part => part.Bytes),
        };
        return new(folder, header, info, manifest);
    }

    private static BackupTaskException Missing(string path) => new(TaskProblem.Failed, $"the file {path} is missing");

    private static RowFile DecodeRows(string path, byte[] bytes)
    {
        try
        {
            return RowFile.Decode(bytes);
        }
        catch (CodecException unreadable)
        {
            throw new BackupTaskException(TaskProblem.Failed, $"the file {path} cannot be read: {unreadable.Message}");
        }
    }

    private static BackupInfo InfoOf(BackupHeader header) => new(
        header.Name, header.Database, header.At, false, [], [.. header.Needs.Select(BackupNames.NameIn)], 0, 0, header.Schedule);

    // A write to a folder that was interrupted leaves a file with the ending ".partial".
    [GeneratedRegex(@"^(backup\.json|manifest\.(json|sha256)|[0-9a-f]{64}\.rows|erased-[0-9a-f]+\.json)(\.[0-9a-f]{32}\.partial)?\z")]
    private static partial Regex OwnFile();

    [GeneratedRegex(@"^erased-[0-9a-f]+\.json\z")]
    private static partial Regex ErasureFile();

    // The format of sha256sum.
    private static byte[] ChecksumLine(byte[] manifest) =>
        Encoding.ASCII.GetBytes($"{Convert.ToHexStringLower(SHA256.HashData(manifest))}  {ManifestFile}\n");

    private string ChecksumOfRows(ReadOnlySpan<byte> content)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        for (var done = 0; done < content.Length; done += HashedAtOnce)
        {
            hash.AppendData(content.Slice(done, Math.Min(HashedAtOnce, content.Length - done)));
            location.Yield();
        }

        return Convert.ToHexStringLower(hash.GetHashAndReset());
    }

    private string PathOfRows(string checksum) => PathOf($"{checksum}.rows");

    private string PathOf(string file) => $"{folder}/{file}";
}
