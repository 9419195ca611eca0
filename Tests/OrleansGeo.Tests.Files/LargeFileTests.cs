using System.Text;
using OrleansGeo.Files;

namespace OrleansGeo.Tests.Files;

/// <summary>Files with more keys than are compared in memory.</summary>
[Long]
public sealed class LargeFileTests
{
    [Fact]
    public void Repeated_keys_are_found_across_the_runs_on_disk()
    {
        var file = Open(1_100_000, "600000\n5\n1099999\n5\n", hasRoom: true);
        Assert.Equal(4, file.Repeated);
        Assert.Contains("line 1100002 repeats line 600002", Assert.Single(file.Notes), StringComparison.Ordinal);
    }

    [Fact]
    public void File_is_refused_if_the_disk_has_no_room_for_its_keys() =>
        Assert.Equal(FileRefusedException.NoRoomCode, Assert.Throws<FileRefusedException>(() => Open(600_000, "", hasRoom: false)).Code);

    private static RowFile Open(int rows, string end, bool hasRoom) => RowFile.Open(
        new MemoryStream(Encoding.UTF8.GetBytes($"id\n{string.Join('\n', Enumerable.Range(0, rows))}\n{end}")), Sample.Table("id:string"),
        new(static _ => null) { HasScratchRoom = _ => hasRoom }, TestContext.Current.CancellationToken);
}
