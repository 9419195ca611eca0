using System.Text.Json;
using Microsoft.Extensions.Logging;
using OrleansGeo.Api.Observability;

namespace OrleansGeo.Tests.Api.Metrics;

/// <summary>The file of the audit log, also while it cannot be written.</summary>
public sealed class AuditFileTests : IDisposable
{
    private const string Category = "Audit";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("geo-audit-");

    private string Log => Path.Combine(_folder.FullName, "audit.log");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void Each_entry_is_one_line_of_JSON_with_its_named_values()
    {
        using (var file = Open())
        {
            Write(file, "createTable", "shop/\n\"é");
            Write(file, "half a character", "\ud83d");
            Write(file, "of another category", null, "Other");
        }

        using (var file = Open())
        {
            Write(file, "dropTable", null);
        }

        var lines = File.ReadAllLines(Log);
        Assert.Equal(3, lines.Length);
        Assert.Equal("\ufffd", JsonElement.Parse(lines[1]).GetProperty("target").GetString());
        var first = JsonElement.Parse(lines[0]);
        Assert.Equal(["time", "operation", "target"], first.EnumerateObject().Select(static member => member.Name));
        Assert.Equal("shop/\n\"é", first.GetProperty("target").GetString());
        Assert.Equal(TimeSpan.Zero, first.GetProperty("time").GetDateTimeOffset().Offset);
        Assert.Equal(["time", "operation"], JsonElement.Parse(lines[2]).EnumerateObject().Select(static member => member.Name));
    }

    [Fact]
    public void Large_file_is_renamed_and_old_files_are_removed()
    {
        for (var i = 1; i <= AuditFile.EarlierFilesMax + 3; i++)
        {
            using var file = Open(fileBytesMax: 10);
            Write(file, $"o{i}", null);
        }

        Assert.Equal(AuditFile.EarlierFilesMax + 1, _folder.GetFiles().Length);
        Assert.Contains("\"o13\"", File.ReadAllText(Log), StringComparison.Ordinal);
        Assert.Contains("\"o12\"", File.ReadAllText($"{Log}.1"), StringComparison.Ordinal);
        Assert.Contains("\"o3\"", File.ReadAllText($"{Log}.{AuditFile.EarlierFilesMax}"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task File_that_another_program_renamed_is_created_again()
    {
        using var file = Open();
        Write(file, "first", null);
        await UntilWrittenAsync(file);
        File.Move(Log, $"{Log}.moved");
        Write(file, "second", null);
        await UntilWrittenAsync(file);
        Assert.Single(File.ReadAllLines($"{Log}.moved"));
        Assert.Single(File.ReadAllLines(Log));
    }

    [Fact]
    public async Task Full_disk_delays_no_caller_and_loses_only_entries_beyond_the_limit()
    {
        const int Lost = 5;
        Assert.SkipUnless(File.Exists("/dev/full"), "NOT TESTED: a full disk, because this system has no /dev/full.");
        File.CreateSymbolicLink(Log, "/dev/full");
        var (failed, repaired) = (new TaskCompletionSource<string>(), new TaskCompletionSource<string>());
        using var file = Open(message => (failed.TrySetResult(message) ? failed : repaired).TrySetResult(message));
        Write(file, "first", null);
        Assert.Contains("cannot be written: ", await failed.Task, StringComparison.Ordinal);

        // The first entry waits outside the queue.
        for (var i = 0; i < AuditFile.WaitingMax + Lost; i++)
        {
            Write(file, "next", null);
        }

        Assert.Equal(AuditFile.WaitingMax + 1, file.Waiting);
        File.Delete(Log);
        Assert.Contains($"is written again; {Lost} entries were lost.", await repaired.Task, StringComparison.Ordinal);
        await UntilWrittenAsync(file);
        Assert.Equal(AuditFile.WaitingMax + 1, File.ReadAllLines(Log).Length);
    }

    [Fact]
    public void File_that_cannot_be_written_is_found_before_the_start()
    {
        Assert.Null(AuditFile.Check(Log));
        Assert.Contains("/nowhere", AuditFile.Check("/nowhere/audit.log"), StringComparison.Ordinal);
        Assert.NotNull(AuditFile.Check(_folder.FullName));
        Assert.NotNull(AuditFile.Check(""));
    }

    private static void Write(AuditFile file, string operation, string? target, string category = Category)
    {
        var log = file.CreateLogger(category);
        Assert.Equal(category == Category, log.IsEnabled(LogLevel.Information));
        if (log.IsEnabled(LogLevel.Information))
        {
            log.LogInformation("{Operation} {Target}", operation, target);
        }
    }

    private static Task UntilWrittenAsync(AuditFile file) => Eventually.HoldsAsync("all entries are written", () => file.Waiting == 0);

    private AuditFile Open(Action<string>? report = null, long fileBytesMax = AuditFile.FileBytesMax) =>
        new(Log, Category, TimeProvider.System, report ?? Assert.Fail, fileBytesMax);
}
