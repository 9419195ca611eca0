using System.Diagnostics;
using OrleansGeo.Benchmarks.Peers.Servers;

namespace OrleansGeo.Tests.Benchmarks;

/// <summary>A benchmark program in a process of its own.</summary>
/// <param name="type">A type of the program.</param>
/// <param name="args">Its arguments.</param>
internal sealed class BenchProcess(Type type, params string[] args)
    : ProductProcess("benchmark", new(ServerProcess.Dotnet, ["exec", type.Assembly.Location, .. args]), TimeSpan.FromMinutes(5));
