using System.Text;
using ActorHa.Cli;

Console.OutputEncoding = Encoding.UTF8;
#if NATIVE_STATUS
return NativeStatus.Parse(args) is { } status ? await status.RunAsync(Terminal.OfProcess()) : NativeStatus.RunFullProgram(args);
#else
return await new CommandLine(Terminal.OfProcess()).RunAsync(args);
#endif
