namespace OrleansGeo.Patterns;

internal static class Program
{
    private static Task<int> Main(string[] args) => CompareCommand.RunAsync(args, Console.Out, Console.Error);
}
