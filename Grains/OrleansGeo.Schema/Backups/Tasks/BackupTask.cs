using System.Security.Cryptography;
using System.Text.Json.Serialization;

namespace OrleansGeo.Schema.Backups;

/// <summary>
/// A piece of work that a job gives to a node with the location, in the region of the rows. Every task may be repeated, and may run late.
/// Closed.
/// </summary>
[JsonDerivedType(typeof(Find), "find")]
[JsonDerivedType(typeof(WriteHeader), "write-header")]
[JsonDerivedType(typeof(CheckHeader), "check-header")]
[JsonDerivedType(typeof(CheckParts), "check-parts")]
[JsonDerivedType(typeof(WriteManifest), "write-manifest")]
[JsonDerivedType(typeof(WriteErasure), "write-erasure")]
[JsonDerivedType(typeof(ReadErasures), "read-erasures")]
[JsonDerivedType(typeof(Delete), "delete")]
[JsonDerivedType(typeof(Export), "export")]
[JsonDerivedType(typeof(Verify), "verify")]
[JsonDerivedType(typeof(Load), "load")]
[JsonDerivedType(typeof(Copy), "copy")]
[JsonDerivedType(typeof(FillIndexes), "fill-indexes")]
internal abstract record BackupTask
{
    /// <summary>The location that the node must have; null if the task needs none.</summary>
    public string? Location { get; init; }

    /// <summary>Where an earlier task for the same part has stopped.</summary>
    public PartProgress Progress { get; init; } = new();

    /// <summary>True if a node for which the task would be slow may answer <see cref="TaskProblem.Declined"/>.</summary>
    public bool MayDecline { get; init; }

    /// <summary>True if the sender asks again after <see cref="TaskResult.IsRunning"/>, so that the task may take any time.</summary>
    public bool MayRunLong { get; init; }

    /// <summary>Returns a text that is equal for all repetitions of this task.</summary>
    public string Fingerprint() => Convert.ToHexStringLower(SHA256.HashData(BackupJson.Encode(this with { MayDecline = false }).AsSpan()));

    /// <summary>Describes all backups, or those with a name together with their manifests.</summary>
    public sealed record Find(string? Name = null) : BackupTask;

    public sealed record WriteHeader(BackupHeader Header) : BackupTask;

    /// <summary>Fails unless the node sees the header that another node has written.</summary>
    public sealed record CheckHeader(string Folder) : BackupTask;

    /// <summary>Fails unless the last file of each part exists.</summary>
    public sealed record CheckParts(ImmutableArray<BackupPart> Parts) : BackupTask;

    public sealed record WriteManifest(BackupManifest Manifest) : BackupTask;

    /// <summary>Adds the note of an erasure to a backup, unless that was deleted.</summary>
    public sealed record WriteErasure(string Folder, string Operation, ErasureNote Note) : BackupTask;

    /// <summary>Reads the notes of all erasures since a backup.</summary>
    public sealed record ReadErasures(string Folder) : BackupTask;

    /// <summary>Deletes the manifest in a folder, or all its files.</summary>
    public sealed record Delete(string Folder, bool IsManifestOnly) : BackupTask;

    /// <summary>Writes the rows of a span at a timestamp to files; only the changed ones if an earlier timestamp is given.</summary>
    public sealed record Export(string Folder, byte[] Start, byte[] End, HlcTimestamp At, HlcTimestamp? Since = null) : BackupTask;

    /// <summary>Reads the files of a part, from the last to the first.</summary>
    public sealed record Verify(string Folder) : BackupTask;

    /// <summary>Does the same, and writes their rows.</summary>
    public sealed record Load(string Folder, RowKinds Kinds, RestoreTarget Target) : BackupTask;

    /// <summary>Writes the rows that another partition had at the moment of the target.</summary>
    public sealed record Copy(long Partition, RestoreTarget Target) : BackupTask;

    /// <summary>Writes the index entries of all rows of a partition, which no longer change.</summary>
    public sealed record FillIndexes(RestoreTarget Target) : BackupTask;
}

/// <summary>A partition that is being restored.</summary>
/// <param name="Table">The record of its table. Its ranges refuse the writes of the task once the table has a newer one.</param>
/// <param name="Partition">The id of the partition.</param>
/// <param name="At">The moment that it will show.</param>
internal sealed record RestoreTarget(byte[] Table, long Partition, HlcTimestamp At);

/// <summary>The entries of a file that are applied.</summary>
[Flags]
internal enum RowKinds
{
    None = 0,
    Rows = 1,
    Deletions = 2,
    All = Rows | Deletions,
}

/// <summary>How far the work on a part is.</summary>
/// <param name="File">The checksum of the last file that was written, or of the next one to read.</param>
/// <param name="Key">
/// The next key. It shows no more of a row than the boundary of a range does, so an export has it only at such a boundary.
/// </param>
/// <param name="Rows">The number of rows so far.</param>
/// <param name="Bytes">The size of the files that were written.</param>
/// <param name="IsDone">True when nothing is left.</param>
/// <param name="Offset">The number of rows of the next file that are written already.</param>
/// <param name="Node">The node that has written the file, if it can continue faster than others.</param>
internal sealed record PartProgress(
    string? File = null, byte[]? Key = null, long Rows = 0, long Bytes = 0, bool IsDone = false, int Offset = 0, int? Node = null);

/// <summary>Why a task stopped early.</summary>
internal enum TaskProblem
{
    None = 0,

    /// <summary>It may succeed later.</summary>
    Delayed = 1,

    /// <summary>It cannot succeed.</summary>
    Failed = 2,

    /// <summary>The node does not have the location.</summary>
    NoLocation = 3,

    /// <summary>The versions that it needs are no longer kept.</summary>
    TooOld = 4,

    /// <summary>Another node may do it faster. It never leaves <see cref="TaskSender"/>.</summary>
    Declined = 5,
}

/// <summary>The result of a task. Its progress is valid even if there is a problem.</summary>
internal sealed record TaskResult(PartProgress Progress, TaskProblem Problem = TaskProblem.None, string? Reason = null)
{
    /// <summary>The result of <see cref="BackupTask.Find"/>.</summary>
    public ImmutableArray<StoredBackup> Backups { get; init; } = [];

    /// <summary>The result of <see cref="BackupTask.ReadErasures"/>.</summary>
    public ErasureNote[]? Erasures { get; init; }

    /// <summary>True if the task is delayed only because it still runs. The same node gives its result to a repetition.</summary>
    public bool IsRunning { get; init; }

    /// <summary>True if the problem is an error of the location.</summary>
    public bool IsOfLocation { get; init; }
}

/// <summary>Ends a task with a problem. It never leaves <see cref="BackupWorker"/>.</summary>
internal sealed class BackupTaskException(TaskProblem problem, string message) : Exception(message)
{
    public TaskProblem Problem => problem;

    /// <summary>Creates the exception for a call to a range that did not have the wanted outcome.</summary>
    public static BackupTaskException Of(CallEnd end) => (end.Error ?? CatalogReader.Unexpected(end.Outcome)) switch
    {
        { Kind: GeoErrorKind.TooOld } error => new(TaskProblem.TooOld, error.Detail),
        { Code: RangeRequestSender.TableDropped } error => new(TaskProblem.Failed, error.Detail),
        { Kind: GeoErrorKind.TooLarge } error => new(TaskProblem.Failed, error.Detail),
        var error => new(TaskProblem.Delayed, error.Detail),
    };
}
