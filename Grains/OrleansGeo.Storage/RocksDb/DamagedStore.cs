using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace OrleansGeo.Storage.RocksDb;

/// <summary>
/// Remembers that the store in a folder is damaged, and sets its files aside. The mark is a file beside the store, because the store itself
/// may not accept a write any more. It contains the reason.
/// </summary>
internal static partial class DamagedStore
{
    /// <summary>The name of the mark.</summary>
    public const string MarkFile = "DAMAGED";

    private const string AsidePrefix = "damaged-";
    private const string TimeFormat = "yyyyMMdd'T'HHmmss'Z'";

    /// <summary>Marks a store durably, if the disk allows it. An earlier mark stays. May be called from any thread.</summary>
    public static void Mark(string folder, string reason)
    {
        try
        {
            using var file = File.OpenHandle(Path.Combine(folder, MarkFile), FileMode.CreateNew, FileAccess.Write, FileShare.Read);

            // On a full disk, an empty mark is better than none.
            DurableFolder.SyncEntries(folder);
            RandomAccess.Write(file, Encoding.UTF8.GetBytes(reason + "\n"), 0);
            RandomAccess.FlushToDisk(file);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The caller reports the damage. Without the mark, it is found again after the next start.
        }
    }

    /// <summary>Throws <see cref="StorageCorruptException"/> with the reason if a store is marked.</summary>
    public static void ThrowIfMarked(string folder)
    {
        var path = Path.Combine(folder, MarkFile);
        if (File.Exists(path))
        {
            throw new StorageCorruptException(
                File.ReadAllText(path).Trim() is [_, ..] reason ? reason : $"The store in {folder} is damaged.");
        }
    }

    /// <summary>
    /// Moves the files of a marked store into a subfolder, and returns its path. Other files stay. The mark moves last, so after a crash
    /// the rest cannot be opened, and the next call completes the move.
    /// </summary>
    /// <exception cref="IOException">A file cannot be moved, or another process still has the store open.</exception>
    public static string SetAside(string folder)
    {
        var mark = Path.Combine(folder, MarkFile);
        var aside = Path.Combine(folder, AsidePrefix + File.GetLastWriteTimeUtc(mark).ToString(TimeFormat, CultureInfo.InvariantCulture));
        using var locked = new FileStream(Path.Combine(folder, "LOCK"), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.ReadWrite);
        if (OperatingSystem.IsLinux())
        {
            locked.Lock(0, long.MaxValue);
        }

        // The new store needs the space of the reserve.
        File.Delete(Path.Combine(folder, SpaceReserve.FileName));
        DurableFolder.Create(aside);
        foreach (var path in Directory.GetFileSystemEntries(folder).Where(static path => StoreFile().IsMatch(Path.GetFileName(path))))
        {
            Directory.Move(path, Path.Combine(aside, Path.GetFileName(path)));
        }

        DurableFolder.SyncEntries(aside);
        DurableFolder.SyncEntries(folder);
        File.Move(mark, Path.Combine(aside, MarkFile), overwrite: true);
        DurableFolder.SyncEntries(folder);
        return aside;
    }

    /// <summary>Lists the stores that were set aside in a folder, oldest first.</summary>
    public static List<string> ListSetAside(string folder) =>
    [
        .. Directory.GetDirectories(folder, AsidePrefix + "*").Order(StringComparer.Ordinal).Where(static path => DateTime.TryParseExact(
            Path.GetFileName(path)[AsidePrefix.Length..], TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.None, out _)),
    ];

    [GeneratedRegex(
        @"^(?:\d+\.(?:sst|log|dbtmp)|(?:MANIFEST|OPTIONS)-\d+(?:\.dbtmp)?|LOG(?:\.old\.\d+)?"
        + "|CURRENT|IDENTITY|SYNCED|wal|runs|table-check)$",
        RegexOptions.None, matchTimeoutMilliseconds: 1_000)]
    private static partial Regex StoreFile();
}
