using OrleansGeo.Demo;
using OrleansGeo.Protocol;

namespace OrleansGeo.Tests.Api.Demo;

/// <summary>Tests of a demo that keeps its data in a folder.</summary>
public sealed class DemoDataTests : IDisposable
{
    private static readonly ImmutableArray<NodeRecord> s_nodes = [new(new(1), "n1", "us-east1", "us-east1-a", null)];

    private readonly string _folder = Directory.CreateTempSubdirectory("geo-demo-").FullName;

    public void Dispose() => Directory.Delete(_folder, true);

    [Fact]
    public void Folder_with_other_files_is_rejected_and_not_changed()
    {
        File.WriteAllText(Path.Combine(_folder, "letter.txt"), "dear");
        Assert.Throws<DemoRefusedException>(() => new DemoData(_folder).Open(s_nodes));
        Assert.Equal(["letter.txt"], Directory.EnumerateFileSystemEntries(_folder).Select(path => Path.GetFileName(path)!));
    }

    [Fact]
    public void File_instead_of_a_folder_is_rejected()
    {
        var file = Path.Combine(_folder, "file");
        File.WriteAllText(file, "");
        Assert.Throws<DemoRefusedException>(() => new DemoData(file).Open(s_nodes));
    }

    [Fact]
    public void Interrupted_first_start_begins_again()
    {
        var data = new DemoData(Path.Combine(_folder, "data"));
        var first = data.Open(s_nodes);
        var second = data.Open(s_nodes);
        Assert.NotEqual(first.ClusterId, second.ClusterId);
        data.Completed();
        Assert.Throws<DemoRefusedException>(() => data.Open(s_nodes));
    }
}
