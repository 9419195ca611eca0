namespace OrleansGeo.Tests.Deployment.Lab;

/// <summary>The logs of the last run, in <c>artifacts/kubernetes</c>: a file for each program and pod, and the events of all.</summary>
internal sealed class LabLog
{
    private readonly string _folder = SourceTree.PathOf("artifacts/kubernetes");
    private readonly Lock _lock = new();

    public LabLog()
    {
        if (Directory.Exists(_folder))
        {
            Directory.Delete(_folder, recursive: true);
        }

        Directory.CreateDirectory(_folder);
    }

    /// <summary>The last events, for the message of a failure.</summary>
    public string Recent => $"{string.Join('\n', File.ReadLines(PathOf("events")).TakeLast(15))}\nThe logs are in {_folder}.";

    public string PathOf(string name) => Path.Combine(_folder, $"{name}.log");

    public void Note(string text)
    {
        lock (_lock)
        {
            File.AppendAllText(PathOf("events"), $"{DateTime.UtcNow:HH:mm:ss} {text}\n");
        }
    }
}
