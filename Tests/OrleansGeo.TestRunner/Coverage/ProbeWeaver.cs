using Mono.Cecil;
using Mono.Cecil.Cil;
using Mono.Cecil.Rocks;

namespace OrleansGeo.TestRunner;

/// <summary>
/// Writes copies of assemblies in which every method and every branch sets an element of <c>RecordCoverageAttribute.Probes</c>. The usual
/// tools for coverage report only the sum of a whole process, and not which test has reached a branch.
/// </summary>
internal sealed class ProbeWeaver
{
    /// <summary>The assembly that has the probes. It gets none itself.</summary>
    public const string ProbesAssembly = "OrleansGeo.Testing.dll";

    private readonly List<string> _files = [];

    /// <summary>The source file of each probe, relative to the root.</summary>
    public IReadOnlyList<string> Files => _files;

    public void Weave(string assembly, string copy)
    {
        var folder = Path.GetDirectoryName(assembly)!;
        using var resolver = new DefaultAssemblyResolver();
        resolver.AddSearchDirectory(folder);
        using var testing = ModuleDefinition.ReadModule(Path.Combine(folder, ProbesAssembly));
        using var module = ModuleDefinition.ReadModule(assembly, new ReaderParameters { ReadSymbols = true, AssemblyResolver = resolver });
        var probes = module.ImportReference(
            testing.GetType("OrleansGeo.Testing.RecordCoverageAttribute").Fields.Single(static field => field.Name == "Probes"));
        foreach (var method in module.GetTypes().SelectMany(static type => type.Methods).Where(static method => method.HasBody))
        {
            var document = method.DebugInformation.SequencePoints.FirstOrDefault()?.Document.Url;
            if (document is not null && !Checkout.IsGenerated(document))
            {
                AddProbes(method.Body, probes, Path.GetRelativePath(Checkout.Root, document));
            }
        }

        module.Write(copy);
    }

    private void AddProbes(MethodBody body, FieldReference probes, string file)
    {
        body.SimplifyMacros();
        var code = body.GetILProcessor();
        var starts = body.Instructions.SelectMany(BranchesOf).Prepend(body.Instructions[0]).Distinct().ToList();
        foreach (var start in starts)
        {
            // Jumps and handlers refer to this instruction. So it becomes the first of the probe, and a copy of it follows the probe.
            var moved = Instruction.Create(OpCodes.Nop);
            (moved.OpCode, moved.Operand, start.OpCode, start.Operand) = (start.OpCode, start.Operand, OpCodes.Ldsfld, probes);
            code.InsertAfter(start, moved);
            code.InsertBefore(moved, Instruction.Create(OpCodes.Ldc_I4, _files.Count));
            code.InsertBefore(moved, Instruction.Create(OpCodes.Ldc_I4_1));
            code.InsertBefore(moved, Instruction.Create(OpCodes.Stelem_I1));
            _files.Add(file);
        }

        body.OptimizeMacros();
    }

    private static IEnumerable<Instruction> BranchesOf(Instruction jump) => (jump.OpCode.FlowControl, jump.Operand) switch
    {
        (FlowControl.Cond_Branch, Instruction target) => [target, jump.Next],
        (FlowControl.Cond_Branch, Instruction[] targets) => [.. targets, jump.Next],
        _ => [],
    };
}
