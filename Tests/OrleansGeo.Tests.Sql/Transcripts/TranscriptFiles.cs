namespace OrleansGeo.Tests.Sql.Transcripts;

/// <summary>Finds the transcripts: the files <c>*.txt</c> below this folder, or the file or folder that GEO_TRANSCRIPTS names.</summary>
internal static class TranscriptFiles
{
    private static readonly string s_place =
        SourceTree.PathOf(Environment.GetEnvironmentVariable("GEO_TRANSCRIPTS") ?? "Tests/OrleansGeo.Tests.Sql/Transcripts");

    public static TheoryData<string> Names() => File.Exists(s_place)
        ? [Path.GetFileName(s_place)]
        : [.. Directory.GetFiles(s_place, "*.txt", SearchOption.AllDirectories)
            .Select(file => Path.GetRelativePath(s_place, file)).Order()];

    public static Transcript Read(string name) => new(File.Exists(s_place) ? s_place : Path.Combine(s_place, name));
}
