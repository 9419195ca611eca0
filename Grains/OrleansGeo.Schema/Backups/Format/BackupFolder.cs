using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;

namespace OrleansGeo.Schema;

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
    private const int DeletesPerCall = 256;
    private const int ParallelDeletes = 16;
    private const int HashedAtOnce = 64 << 10;

    public IBackupLocation Location => location;

    public Task WriteHeaderAsync(BackupHeader header) => location.WriteAsync(PathOf(HeaderFile), BackupJson.Format(header));

    public async Task<bool> HasHeaderAsync() => await location.ReadAsync(PathOf(HeaderFile)) is not null;

    public async Task WriteManifestAsync(BackupManifest manifest)
    {
        var bytes = BackupJson.Format(manifest);
        await location.WriteAsync(PathOf(ChecksumFile), ChecksumLine(bytes));
        await location.WriteAsync(PathOf(ManifestFile), bytes);
    }

    /// <summary>Reads header and manifest.</summary>
    public async Task<StoredBackup> ReadAsync()
    {
        var files = await Task.WhenAll(new[] { HeaderFile, ManifestFile, ChecksumFile }.Select(file => location.ReadAsync(PathOf(file))));
        return await location.ComputeAsync(() => Describe(folder, files[0], files[1], files[2]));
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
        await (inSmallPieces ? location.WriteInSmallPiecesAsync(path, bytes) : location.WriteAsync(path, bytes));
        return (checksum, bytes.Count);
    }

    /// <summary>Reads a file of rows and compares its checksum.</summary>
    /// <exception cref="BackupTaskException">The file is missing or damaged.</exception>
    public async Task<RowFile> ReadRowsAsync(string checksum)
    {
        var path = PathOfRows(checksum);
        var bytes = await location.ReadAsync(path) ?? throw new BackupTaskException(TaskProblem.Failed, $"the file {path} is missing");
        return await location.ComputeAsync(() => ChecksumOfRows(bytes) == checksum || PlantedBug.Is(BugTrustsFiles)
            ? DecodeRows(path, bytes)
            : throw new BackupTaskException(TaskProblem.Failed, $"the file {path} is damaged: its checksum differs from its name"));
    }

    public Task DeleteManifestAsync() => location.DeleteAsync(PathOf(ManifestFile));

    /// <summary>Deletes some files of the backup, and no others. Returns true when none is left.</summary>
    public async Task<bool> DeleteSomeAsync()
    {
        string[] files = [.. (await location.ListAsync(folder)).Where(static file => file != HeaderFile && OwnFile().IsMatch(file))];
        foreach (var some in files.Take(DeletesPerCall).Chunk(ParallelDeletes))
        {
            await Task.WhenAll(some.Select(file => location.DeleteAsync(PathOf(file))));
        }

        if (files.Length <= DeletesPerCall)
        {
            await location.DeleteAsync(PathOf(HeaderFile));
        }

        return files.Length <= DeletesPerCall;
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
        header.Name, header.Database, header.At, false, [], [.. header.Needs.Select(static needed => needed.Split('/')[0])], 0, 0,
        header.Schedule);

    // A write to a folder that was interrupted leaves a file with the ending ".partial".
    [GeneratedRegex(@"^(backup\.json|manifest\.(json|sha256)|[0-9a-f]{64}\.rows)(\.[0-9a-f]{32}\.partial)?\z")]
    private static partial Regex OwnFile();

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
