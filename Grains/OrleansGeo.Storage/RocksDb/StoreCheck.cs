namespace OrleansGeo.Storage.RocksDb;

/// <summary>
/// Verifies the tables of a store and the used segments of its write-ahead log, one file at a time. The store continues meanwhile, and may
/// delete or reuse the file. So a file counts as damaged only if the store still needs it after it was read.
/// </summary>
internal sealed class StoreCheck(
    string folder, NativeHandle db, WriteAheadLog log, Action throwIfUnusable, Func<string, StorageCorruptException> fail)
{
    public IReadOnlyList<StoragePart> ListParts()
    {
        throwIfUnusable();
        return [.. TableCheck.ListTables(db), .. log.Used.Select(static segment => new StoragePart(segment.Path, segment.Written))];
    }

    public Task<bool> VerifyAsync(StoragePart part)
    {
        throwIfUnusable();
        if (log.Used.FirstOrDefault(segment => segment.Path == part.Name) is { } used)
        {
            var (number, end) = (used.Number, used.Written);
            return VerifyAsync(() => CheckSegment(part.Name, number, end), () => log.Used.Any(segment => segment.Number == number));
        }

        return IsLive() ? VerifyAsync(() => TableCheck.Run(folder, part), IsLive) : Task.FromResult(false);

        bool IsLive() => TableCheck.ListTables(db).Contains(part);
    }

    private static FileCheck CheckSegment(string path, long number, long end) =>
        !File.Exists(path) ? new(false, $"{path} is missing")
        : WalSegment.IsReadable(path, number, end) ? new(true, null)
        : new(false, $"{path} does not match its checksums");

    private static FileCheck TryRead(Func<FileCheck> read)
    {
        try
        {
            return read();
        }
        catch (StorageCorruptException damage)
        {
            return new(false, damage.Message);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return new(false, null);
        }
    }

    // A file takes too long for the threads that serve requests.
    private async Task<bool> VerifyAsync(Func<FileCheck> read, Func<bool> isNeeded)
    {
        var check = await Task.Factory.StartNew(
            () => TryRead(read), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        throwIfUnusable();
        if (check.Damage is { } damage && isNeeded())
        {
            throw fail($"The store in {folder} is damaged: {damage}");
        }

        return check.IsValid;
    }
}

/// <summary>The result of reading a file.</summary>
/// <param name="IsValid">The file was read, and matches its checksums.</param>
/// <param name="Damage">What is wrong with it; null if it is valid, or could not be checked.</param>
internal readonly record struct FileCheck(bool IsValid, string? Damage);
